import { createHash } from "node:crypto";
import { once } from "node:events";
import * as http from "node:http";
import type { AddressInfo } from "node:net";
import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { extensionsOf } from "../../components/openstack/neutron/extensions";
import { MACHINE, site, until } from "./support/lab";
import {
  beside,
  guests,
  inServer,
  member,
  moves,
  newImage,
  onHost,
  servers,
  stranger,
  testImageLocation,
} from "./support/tenant";

// What a member can do with the defaults: credentials, images, names, limits, a TPM.

const BOOT_ID = "cat /proc/sys/kernel/random/boot_id";

const portOf = async ({ id }: Thing): Promise<Json & Thing> =>
  (
    await (
      await member()
    ).api.get<(Json & Thing)[]>("network", `/v2.0/ports?device_id=${id}`, "ports")
  )[0]!;

test.serial(
  "an application credential can make the calls of its access rules, and no others",
  async (t) => {
    const me = await member();
    const calls = [
      ["compute", "/flavors", "/servers"],
      ["image", "/v2/images", "/v2/info/import"],
      ["network", "/v2.0/networks", "/v2.0/ports"],
      ["volumev3", "/volumes", "/snapshots"],
    ] as const;
    const rules = calls.map(([service, path]) => ({
      service,
      method: "GET",
      path: new URL(me.api.endpoint(service) + path).pathname,
    }));
    const { id, secret } = await me.openstack(
      `application credential create narrow --access-rules '${JSON.stringify(rules)}'`,
    );
    const login = await fetch(`${site.lab.outputs.authUrl}/auth/tokens`, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify({
        auth: {
          identity: { methods: ["application_credential"], application_credential: { id, secret } },
        },
      }),
    });
    const headers = { "X-Auth-Token": login.headers.get("X-Subject-Token")! };
    for (const [service, allowed, other] of calls) {
      t.is((await fetch(me.api.endpoint(service) + allowed, { headers })).status, 200, service);
      t.is((await fetch(me.api.endpoint(service) + other, { headers })).status, 401, service);
    }
  },
);

test.serial("an imported qcow2 image has clones, and leaves Ceph after the last one", async (t) => {
  const me = await member();
  const id = await me.shell(`qemu-img create -q -f qcow2 disk 64M
    openstack image create --import --disk-format qcow2 --file disk -f value -c id imported`);
  t.is((await me.when("image", `/v2/images/${id}`, "active")).disk_format, "raw");
  const volume = await me.openstack(`volume create --image ${id} --size 1 clone`);
  await me.when("volumev3", `/volumes/${volume.id}`, "available");
  await me.api.remove("image", `/v2/images/${id}`);
  t.regex(await onHost("rbd trash ls images"), new RegExp(id));
  await me.api.remove("volumev3", `/volumes/${volume.id}`);
  t.is(await onHost("rbd trash purge schedule ls --pool images"), "every 10m");
  await until(
    "an empty trash",
    async () =>
      !(
        await onHost(
          "openstack-ha-undelete empty; rbd trash purge images --no-progress; rbd trash ls images",
        )
      ).includes(id),
  );
});

test.serial("a volume from an imported image is uploaded as another, as Packer does", async (t) => {
  const me = await member();
  const image = `/v2/images/${await newImage("bare")}`;
  const data = Buffer.alloc(2 ** 20, "kept");
  const headers = { "Content-Type": "application/octet-stream", "X-Auth-Token": me.api.header };
  t.true(
    (
      await fetch(`${me.api.endpoint("image")}${image}/stage`, {
        body: data,
        headers,
        method: "PUT",
      })
    ).ok,
  );
  await me.api.ask("POST", "image", `${image}/import`, { method: { name: "glance-direct" } });
  const { id: imageRef } = await me.when("image", image, "active");
  const volume = await me.api.post<Thing>("volumev3", "/volumes", "volume", {
    volume: { imageRef, size: 1 },
  });
  await me.when("volumev3", `/volumes/${volume.id}`, "available");
  const { image_id: id } = await me.api.post<Json>(
    "volumev3",
    `/volumes/${volume.id}/action`,
    "os-volume_upload_image",
    {
      "os-volume_upload_image": { disk_format: "qcow2", image_name: "packed" },
    },
  );
  await me.when("image", `/v2/images/${String(id)}`, "active");
  const sum = await me.shell(`openstack image save --file disk ${String(id)}
    qemu-img dd -f qcow2 -O raw bs=1M count=1 if=disk of=raw; sha256sum <raw`);
  t.is(sum, `${createHash("sha256").update(data).digest("hex")}  -`);
});

test.serial(
  "Glance fetches nothing from the site, and takes no location from a user",
  async (t) => {
    const me = await member();
    let requests = 0;
    const web = http.createServer((_, answer) => answer.end(String(++requests))).listen(0, MACHINE);
    t.teardown(() => web.close());
    await once(web, "listening");
    const curl = `curl -sS --max-time 10 http://${MACHINE}:${(web.address() as AddressInfo).port}/`;
    t.is(await onHost(curl), "1");
    await t.throwsAsync(onHost(`runuser -u glance -- ${curl}`));
    t.is(requests, 1);
    const url = await testImageLocation();
    await t.throwsAsync(
      me.api.ask("POST", "image", `/v2/images/${await newImage("borrowed")}/locations`, { url }),
      { message: /HTTP 403/ },
    );
  },
);

test.serial("Neutron has the listed extensions", async (t) => {
  const offered = await (
    await member()
  ).api.get<Json[]>("network", "/v2.0/extensions", "extensions");
  t.deepEqual(offered.map(({ alias }) => alias).sort(), extensionsOf(site.lab.cloud));
});

test.serial("servers of a network find each other by name", async (t) => {
  const [a] = await servers();
  t.regex(
    await inServer(a, "busybox nslookup -type=a my-b.novalocal 192.168.99.1"),
    /my-b.novalocal\s+Address: 192\.168\.99\./,
  );
});

test.serial("a snapshot doesn't stop its server", async (t) => {
  const [[a], me] = [await servers(), await member()];
  const running = async (): Promise<string[]> => [
    await beside(a, `virsh domid ${a.id}`),
    await inServer(a, BOOT_ID),
  ];
  const before = await running();
  const { image_id: id } = await me.api.ask("POST", "compute", `/servers/${a.id}/action`, {
    createImage: { name: "copy" },
  });
  t.is((await me.when("image", `/v2/images/${String(id)}`, "active")).size, 2 ** 30);
  await (await guests()).isActive(a.id);
  t.deepEqual(await running(), before);
  await me.api.remove("image", `/v2/images/${String(id)}`);
  t.false((await onHost("rbd ls images")).includes(String(id)));
});

test.serial("a bandwidth limit holds", async (t) => {
  const [[a], admin] = [await servers(), await site.admin()];
  const policy = await admin.post<Thing>("network", "/v2.0/qos/policies", "policy", {
    policy: { name: "slow", shared: true },
  });
  await admin.ask("POST", "network", `/v2.0/qos/policies/${policy.id}/bandwidth_limit_rules`, {
    bandwidth_limit_rule: { max_kbps: 100, max_burst_kbps: 100 },
  });
  const limit = async (id: string | null): Promise<Json> =>
    (await member()).api.ask("PUT", "network", `/v2.0/ports/${(await portOf(a)).id}`, {
      port: { qos_policy_id: id },
    });
  const answers = async (): Promise<number> =>
    Number(
      /(\d+) received/.exec(
        await inServer(a, "sudo ping -q -s 1200 -l 60 -c 60 -W 3 192.168.99.1 || true"),
      )![1],
    );
  t.true((await answers()) > 50);
  await limit(policy.id);
  t.teardown(() => limit(null));
  await until("dropped packets", async () => (await answers()) < 30);
});

test.serial(
  "a server with a TPM migrates live, after a resize to the shipped extra specs",
  async (t) => {
    const [me, all, admin] = [await member(), await guests(), await site.admin()];
    const flavorWith = async (name: string, specs: Json): Promise<Thing> => {
      const flavor = await admin.post<Thing>("compute", "/flavors", "flavor", {
        flavor: { name, vcpus: 1, ram: 192, disk: 1 },
      });
      await admin.ask("POST", "compute", `/flavors/${flavor.id}/os-extra_specs`, {
        extra_specs: { ...specs, "hw:tpm_version": "2.0" },
      });
      return flavor;
    };
    const shipped = await admin.offered("compute", "/flavors", "flavors", "m1.nano");
    const specs = await admin.get<Json>(
      "compute",
      `/flavors/${shipped!.id}/os-extra_specs`,
      "extra_specs",
    );
    await flavorWith(me.name, {});
    const movable = await flavorWith(`${me.name}-movable`, specs);
    const server = await all.bootNamed("tpm", me.name);
    const path = `/servers/${server.id}`;
    await all.isActive(server.id);
    await t.throwsAsync(moves(server), { message: /TPM/ });

    await me.api.ask("POST", "compute", `${path}/action`, { resize: { flavorRef: movable.id } });
    await until(
      "the resize",
      async () => (await me.api.get<Json>("compute", path, "server")).status === "VERIFY_RESIZE",
      300,
    );
    await me.api.ask("POST", "compute", `${path}/action`, { confirmResize: null });
    await all.isActive(server.id);
    await all.reached(server);
    const boot = await inServer(server, BOOT_ID);
    t.true(await moves(server));
    t.is(await inServer(server, BOOT_ID), boot);
    t.regex(
      await beside(server, `virsh qemu-monitor-command --hmp ${server.id} info tpm`),
      /type=emulator/,
    );
    await all.remove("tpm");
  },
);

test.serial(
  "an administrator moves a server with an encrypted volume, and a stranger gets no key",
  async (t) => {
    const [[, b], me, all] = [await servers(), await member(), await guests()];
    const device = await all.attach(b, await all.volume("secret", "encrypted"));
    await inServer(b, `echo kept | sudo dd of=${device} conv=fsync`);
    t.true(await moves(b));
    t.is(await inServer(b, `sudo dd if=${device} iflag=direct count=1 | head -c 4`), "kept");
    const [key] = await me.api.get<Json[]>("key-manager", "/v1/secrets", "secrets");
    await t.throwsAsync(
      (await stranger()).api.ask(
        "GET",
        "key-manager",
        `${new URL(String(key!.secret_ref)).pathname}/payload`,
      ),
      { message: /HTTP 403/ },
    );
  },
);

test.serial("a volume may name a zone that was made through the API", async (t) => {
  const [me, admin] = [await member(), await site.admin()];
  const { id } = await admin.post<Thing>("compute", "/os-aggregates", "aggregate", {
    aggregate: { name: me.name, availability_zone: me.name },
  });
  t.teardown(() => admin.remove("compute", `/os-aggregates/${id}`));
  const volume = await me.api.post<Thing>("volumev3", "/volumes", "volume", {
    volume: { availability_zone: me.name, size: 1 },
  });
  t.truthy(await me.when("volumev3", `/volumes/${volume.id}`, "available"));
  await me.api.remove("volumev3", `/volumes/${volume.id}`);
});
