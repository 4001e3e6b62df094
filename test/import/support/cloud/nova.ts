import { randomUUID } from "node:crypto";
import * as path from "node:path";
import type { Json } from "../../../../components/access/openstack";
import { type Core, must, only, type Row } from "./core";
import { imageFrom } from "./storage";

const TASK = "OS-EXT-STS:task_state";

/** The disk of a server that has booted from an image. */
export const rootFile = (cloud: Core, { id }: Row): string => path.join(cloud.folder, "vms", id);

export function nova(cloud: Core): void {
  const note = (server: Row, action: string): Row =>
    cloud.add("actions", { server: server.id, action, request_id: randomUUID() });

  cloud.on("GET /compute/os-availability-zone", () => ({
    availabilityZoneInfo: [{ zoneName: "nova" }],
  }));
  cloud.on("GET /compute/flavors/detail", (call) =>
    cloud.page(
      call,
      "flavors",
      cloud.all("flavors", {
        "os-flavor-access:is_public": call.query.is_public === "None" ? undefined : true,
      }),
    ),
  );
  cloud.on("POST /compute/flavors", ({ body }) => {
    const fields = only(
      body,
      "flavor",
      "name! ram! vcpus! disk! swap description OS-FLV-EXT-DATA:ephemeral os-flavor-access:is_public",
    );
    must(!cloud.all("flavors", { name: fields.name })[0], 409, "Flavor already exists");
    return {
      flavor: cloud.add("flavors", {
        "os-flavor-access:is_public": true,
        swap: 0,
        extra_specs: {},
        ...fields,
      }),
    };
  });
  cloud.on("POST /compute/flavors/*/os-extra_specs", ({ body, ids: [id] }) =>
    Object.assign(cloud.one("flavors", id), body),
  );
  cloud.on("GET /compute/flavors/*/os-flavor-access", ({ ids: [id] }) => {
    cloud.one("flavors", { id, "os-flavor-access:is_public": false });
    return { flavor_access: cloud.all("access", { flavor_id: id }) };
  });
  cloud.on("POST /compute/flavors/*/action", ({ body, ids: [flavor_id] }) => {
    const access = { flavor_id, tenant_id: only(body, "addTenantAccess", "tenant!").tenant };
    must(!cloud.all("access", access)[0], 409, "Flavor access already exists");
    cloud.add("access", access);
  });

  cloud.on("GET /compute/os-keypairs", ({ query }) => ({
    keypairs: cloud
      .all("keypairs", { user_id: query.user_id ?? "root" })
      .map((keypair) => ({ keypair })),
  }));
  cloud.on("GET /compute/os-keypairs/*", ({ ids: [name], query }) => ({
    keypair: cloud.one("keypairs", { name, user_id: query.user_id ?? "root" }),
  }));
  cloud.on("DELETE /compute/os-keypairs/*", ({ ids: [name] }) => {
    cloud.drop("keypairs", cloud.one("keypairs", { name, user_id: "root" }));
  });
  cloud.on("POST /compute/os-keypairs", ({ body, request }) => {
    const fields: Json = {
      user_id: "root",
      ...only(body, "keypair", "name! public_key! type user_id"),
    };
    must(
      (request.headers["openstack-api-version"] === "compute 2.92"
        ? /^[\w @.-]+$/
        : /^[\w -]+$/
      ).test(String(fields.name)),
      400,
      "Invalid input for field/attribute name",
    );
    must(
      !cloud.all("keypairs", { name: fields.name, user_id: fields.user_id })[0],
      409,
      "Key pair already exists",
    );
    return { keypair: cloud.add("keypairs", fields) };
  });

  cloud.on("GET /compute/servers/detail", (call) =>
    cloud.page(
      call,
      "servers",
      cloud.all("servers", {
        project_id: call.isAdmin && call.query.all_tenants ? call.query.project_id : call.project,
      }),
    ),
  );
  cloud.on("GET /compute/servers/*", ({ ids: [id] }) => {
    const server = cloud.look("servers", id);
    // Someone waits for its snapshot.
    if (server[TASK] === "image_uploading") cloud.settle();
    return { server };
  });
  cloud.on("POST /compute/servers", ({ body, project }) => {
    const asked = only(
      body,
      "server",
      "name! flavorRef! networks! imageRef description tags availability_zone config_drive key_name metadata block_device_mapping_v2",
    );
    const flavor = cloud.one("flavors", String(asked.flavorRef));
    must(
      flavor["os-flavor-access:is_public"] === true ||
        cloud.all("access", { flavor_id: flavor.id, tenant_id: project })[0],
      400,
      "Flavor could not be found",
    );
    must(
      asked.networks === "none" || (asked.networks as Json[]).length > 0,
      400,
      "Invalid input for field/attribute networks",
    );
    const ports =
      asked.networks === "none"
        ? []
        : (asked.networks as Json[]).map(({ port }) =>
            cloud.one("ports", { id: String(port), project_id: project, device_id: "" }),
          );
    const mappings = (asked.block_device_mapping_v2 ?? []) as Json[];
    const volumes = mappings.map(({ uuid }) =>
      cloud.one("volumes", { id: String(uuid), project_id: project, status: "available" }),
    );
    must(
      asked.imageRef ?? (mappings[0]?.boot_index === 0 && volumes[0]!.bootable === "true"),
      400,
      "Block Device is not bootable",
    );
    const key = asked.key_name
      ? cloud.one("keypairs", { name: asked.key_name, user_id: "root" }).public_key
      : undefined;
    const { disk, extra_specs, name: original_name, ram, swap, vcpus } = flavor;
    const server = cloud.add("servers", {
      description: null,
      key_name: null,
      metadata: {},
      tags: [],
      ...asked,
      key,
      config_drive: asked.config_drive ? "True" : "",
      project_id: project,
      user_id: "root",
      status: "BUILD",
      [TASK]: "spawning",
      "OS-EXT-SRV-ATTR:root_device_name": "/dev/vda",
      image: asked.imageRef ? { id: asked.imageRef } : "",
      flavor: {
        disk,
        ephemeral: flavor["OS-FLV-EXT-DATA:ephemeral"] ?? 0,
        extra_specs,
        original_name,
        ram,
        swap,
        vcpus,
      },
      addresses: {
        all: ports.map(({ mac_address }) => ({ "OS-EXT-IPS-MAC:mac_addr": mac_address })),
      },
    });
    note(server, "create");
    for (const port of ports)
      Object.assign(port, { device_id: server.id, device_owner: "compute:nova" });
    for (const [i, volume] of volumes.entries()) {
      Object.assign(volume, { status: "in-use", attachments: [{ server_id: server.id }] });
      const device = `/dev/vd${"abcd"[i + Number(Boolean(asked.imageRef))]!}`;
      cloud.add("attachments", {
        server: server.id,
        volumeId: volume.id,
        device,
        delete_on_termination: mappings[i]!.delete_on_termination ?? false,
      });
    }
    const [fault] = cloud.all("faults");
    if (fault) cloud.drop("faults", fault);
    cloud.afterLook(server, () =>
      Object.assign(server, { status: fault ? "ERROR" : "ACTIVE", fault, [TASK]: null }),
    );
    return { server: { id: server.id } };
  });
  cloud.on("DELETE /compute/servers/*", ({ ids: [id] }) => {
    cloud.drop("servers", cloud.one("servers", id));
    for (const port of cloud.all("ports", { device_id: id }))
      Object.assign(port, { device_id: "", device_owner: "" });
    for (const { delete_on_termination, volumeId } of cloud.all("attachments", { server: id })) {
      const volume = Object.assign(cloud.one("volumes", String(volumeId)), {
        status: "available",
        attachments: [],
      });
      if (delete_on_termination) cloud.drop("volumes", volume);
    }
  });
  cloud.on("DELETE /compute/servers/*/metadata/*", ({ ids: [id, key] }) =>
    Reflect.deleteProperty(cloud.one("servers", { id, [TASK]: null }).metadata as Json, key),
  );
  cloud.on("GET /compute/servers/*/os-instance-actions", ({ ids: [server] }) => ({
    instanceActions: cloud.all("actions", { server }).reverse(),
  }));
  cloud.on("GET /compute/servers/*/os-volume_attachments", ({ ids: [server] }) => ({
    volumeAttachments: cloud.all("attachments", { server }).reverse(),
  }));
  cloud.on("PUT /compute/servers/*/os-volume_attachments/*", ({ body, ids: [server, volumeId] }) =>
    Object.assign(
      cloud.one("attachments", { server, volumeId }),
      only(body, "volumeAttachment", "volumeId! delete_on_termination"),
    ),
  );
  cloud.on("POST /compute/servers/*/action", ({ body, ids: [id], project }) => {
    const [server, [action]] = [cloud.one("servers", id), Object.keys(body) as [string]];
    must(
      server[TASK] === null,
      409,
      `Cannot '${action}' instance while it is in task_state ${String(server[TASK])}`,
    );
    note(server, action.replace("os-", ""));
    if (action === "createImage") {
      server[TASK] = "image_uploading";
      const fields = {
        ...only(body, action, "name! metadata"),
        owner: project,
        disk_format: "qcow2",
      };
      return {
        image_id: imageFrom(cloud, rootFile(cloud, server), fields, () => (server[TASK] = null)).id,
      };
    }
    const [from, to] = action === "os-stop" ? ["ACTIVE", "SHUTOFF"] : ["SHUTOFF", "ACTIVE"];
    must(
      server.status === from,
      409,
      `Cannot '${action}' instance while it is ${String(server.status)}`,
    );
    server[TASK] = "powering";
    cloud.afterLook(server, () => Object.assign(server, { status: to, [TASK]: null }));
    return undefined;
  });
}
