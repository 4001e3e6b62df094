import { randomUUID } from "node:crypto";
import * as path from "node:path";
import type { Json } from "../../../../components/access/openstack";
import { type Core, must, only, type Row } from "./core";
import { buildFault, consoleOf, deviceNames } from "./hypervisor";
import { imageFrom } from "./storage";
import { view } from "./views";

const TASK = "OS-EXT-STS:task_state";

/** The disk of a server that has booted from an image. */
export const rootFile = (cloud: Core, { id }: Row): string =>
  path.join(cloud.folder, "vms", `${id}_disk`);

/** @param user_id None for what Nova does by itself. */
function note(cloud: Core, server: Row, action: string, user_id: string | null = "root"): Row {
  return cloud.add("actions", {
    server: server.id,
    action,
    user_id,
    request_id: randomUUID(),
    events: [],
  });
}

/** It waits for the server's own shutdown, but not for longer than its limit. */
export function stop(cloud: Core, server: Row, user_id: string | null = "root"): void {
  const limit = Number((server.properties as Json).os_shutdown_timeout ?? 60);
  const seconds = user_id ? Math.min(Number(server.stopSeconds ?? 5), limit) : 0;
  const at = (second: number): string => new Date(1000 * second).toISOString().replace("Z", "000");
  note(cloud, server, "stop", user_id).events = [
    { event: "compute_stop_instance", start_time: at(0), finish_time: at(seconds + 0.5) },
  ];
  server[TASK] = "powering-off";
  cloud.afterLook(server, () => Object.assign(server, { status: "SHUTOFF", [TASK]: null }));
}

function shown(server: Row, minor: number): Row {
  const properties = { ...(server.properties as Json), os_shutdown_timeout: undefined };
  return {
    ...(minor >= 100 && { pinned_availability_zone: null, scheduler_hints: {} }),
    ...view("servers", server),
    ...(minor >= 98 && server.image !== "" && { image: { ...(server.image as Json), properties } }),
  };
}

/** @returns the host name that it gets. */
function checkTexts({ hostname, metadata = {}, name, tags = [] }: Json, minor: number): string {
  const pattern = minor >= 94 ? /^[\w.-]{1,255}$/ : /^[a-z\d][a-z\d-]{0,61}[a-z\d]$/i;
  must(
    (hostname === undefined || (minor >= 90 && pattern.test(hostname as string))) &&
      (tags as string[]).every((tag) => /^[^,/]{1,60}$/.test(tag)) &&
      Object.keys(metadata as Json).every((key) => /^[\w:. -]{1,255}$/.test(key)),
    400,
    "Invalid input for field/attribute",
  );
  return (hostname ??
    String(name)
      .toLowerCase()
      .replace(/[^a-z\d]/g, "-")) as string;
}

export function nova(cloud: Core): void {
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
      cloud
        .all("servers", {
          project_id: call.isAdmin && call.query.all_tenants ? call.query.project_id : call.project,
        })
        .map((each) => shown(each, call.minor)),
    ),
  );
  cloud.on("GET /compute/servers/*", ({ ids: [id], minor }) => {
    const server = cloud.look("servers", id);
    // Someone waits for its snapshot.
    if (server[TASK] === "image_uploading") cloud.settle();
    return { server: shown(server, minor) };
  });
  cloud.on("POST /compute/servers", ({ body, minor, project }) => {
    const asked = only(
      body,
      "server",
      "name! flavorRef! networks! imageRef description tags availability_zone config_drive key_name metadata block_device_mapping_v2 hostname user_data",
    );
    const hostname = checkTexts(asked, minor);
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
    const isVolumeBacked = mappings[0]?.boot_index === 0;
    const image = asked.imageRef
      ? cloud.one("images", asked.imageRef as string)
      : volumes[0]!.volume_image_metadata;
    const properties: Json = Object.fromEntries(
      Object.entries(image ?? {}).filter(([name]) => /^(hw_|os_(?!h|glance))/.test(name)),
    );
    const buses = [...(isVolumeBacked ? [] : [{}]), ...mappings].map(
      ({ disk_bus }: Json) => disk_bus ?? properties.hw_disk_bus ?? "virtio",
    );
    const devices = deviceNames(buses);
    const server = cloud.add("servers", {
      name: asked.name,
      networks: asked.networks,
      description: asked.description ?? null,
      key_name: asked.key_name ?? null,
      metadata: asked.metadata ?? {},
      tags: asked.tags ?? [],
      "OS-EXT-SRV-ATTR:hostname": hostname,
      "OS-EXT-SRV-ATTR:user_data": asked.user_data ?? null,
      properties,
      cards: ports.map(({ mac_address }) => mac_address),
      key,
      config_drive: asked.config_drive ? "True" : "",
      project_id: project,
      user_id: "root",
      status: "BUILD",
      [TASK]: "spawning",
      "OS-EXT-SRV-ATTR:root_device_name": devices[0],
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
      addresses: Object.groupBy(
        ports.map(({ mac_address }) => ({ "OS-EXT-IPS-MAC:mac_addr": mac_address })),
        (_, i) => String(cloud.one("networks", String(ports[i]!.network_id)).name),
      ),
    });
    note(cloud, server, "create");
    for (const port of ports)
      Object.assign(port, {
        device_id: server.id,
        device_owner: "compute:nova",
        dns_name: hostname,
        status: port.admin_state_up ? "ACTIVE" : "DOWN",
      });
    for (const [i, volume] of volumes.entries()) {
      Object.assign(volume, { status: "in-use", attachments: [{ server_id: server.id }] });
      const device = devices[i + Number(!isVolumeBacked)];
      cloud.add("attachments", {
        server: server.id,
        volumeId: volume.id,
        device,
        delete_on_termination: mappings[i]!.delete_on_termination ?? false,
      });
    }
    const [planted] = cloud.all("faults");
    if (planted) cloud.drop("faults", planted);
    const message = planted?.message ?? buildFault(cloud, server, buses);
    const fault = message ? { message } : undefined;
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
  cloud.on("GET /compute/servers/*/os-instance-actions/*", ({ ids: [server, request_id] }) => ({
    instanceAction: cloud.one("actions", { server, request_id }),
  }));
  cloud.on("GET /compute/servers/*/os-volume_attachments", ({ ids: [server] }) => ({
    volumeAttachments: cloud
      .all("attachments", { server })
      .map((each) => view("attachments", each))
      .reverse(),
  }));
  cloud.on("PUT /compute/servers/*/os-volume_attachments/*", ({ body, ids: [server, volumeId] }) =>
    Object.assign(
      cloud.one("attachments", { server, volumeId }),
      only(body, "volumeAttachment", "volumeId! delete_on_termination"),
    ),
  );
  cloud.on("POST /compute/servers/*/action", ({ body, ids: [id], project }) => {
    const [server, [action]] = [cloud.one("servers", id), Object.keys(body) as [string]];
    if (action === "os-getConsoleOutput") return consoleOf(cloud, server);
    must(
      server[TASK] === null,
      409,
      `Cannot '${action}' instance while it is in task_state ${String(server[TASK])}`,
    );
    if (action === "createImage") {
      note(cloud, server, action);
      const device = server["OS-EXT-SRV-ATTR:root_device_name"];
      must(
        !cloud.all("attachments", { server: id, device })[0],
        501,
        "Nova would make an empty image, and snapshots in Cinder",
      );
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
    const from = action === "os-stop" ? "ACTIVE" : "SHUTOFF";
    must(
      server.status === from,
      409,
      `Cannot '${action}' instance while it is ${String(server.status)}`,
    );
    if (action === "os-stop") stop(cloud, server);
    else {
      note(cloud, server, "start");
      server[TASK] = "powering-on";
      cloud.afterLook(server, () => Object.assign(server, { status: "ACTIVE", [TASK]: null }));
    }
    return undefined;
  });
}
