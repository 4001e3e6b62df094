import test from "ava";
import type { Plan, Server } from "../../cli/import/plan";
import type { Json } from "../../components/access/openstack";
import { stop } from "./support/cloud/nova";
import { start } from "./support/old-cloud";
import type { Cloud, World } from "./support/world";

// What `run` finds before it stops a server of another OpenStack, how it stops it, and who may use its networks afterwards.

const webOf = ({ projects }: Plan): Server => projects[0]!.servers[0]!;
const WEB = { servers: ["web"] };

for (const [what, change, message] of [
  [
    "an attached volume on NFS",
    (old) => (old.one("volumes", { name: "data" }).volume_type = "nfs"),
    /^data: old doesn't clone this attached volume of the type nfs: .*Fix: see Cinder's log/,
  ],
  [
    "an administrator's quota without room for the clone",
    (old) => old.add("quotas", { project: "admin", service: "volume", limits: { gigabytes: 0 } }),
    /needs 1 of the administrator's quota gigabytes in old, and 0 are free/,
  ],
  [
    "a full Glance",
    (old) => old.add("imageUsage", { image_size_total: { limit: 10, usage: 11 } }),
    /over Glance's limit image_size_total/,
  ],
  [
    "a disk beyond the old Glance's limit",
    (_, plan) => {
      plan.projects[0]!.quotas!.volume.gigabytes = -1;
      webOf(plan).disks[1]!.sizeGiB = 2000;
    },
    /^data: its 2000 GiB go through an image, and Glance's image_size_cap in old allows 1024 GiB/,
  ],
  [
    "a disk beyond the new Glance's limit",
    (_, plan) => Object.assign(webOf(plan).disks[1]!, { sizeGiB: 1010, type: "nfs" }),
    /^data: .*user_storage_quota of Glance allows 1000 GiB/,
  ],
  [
    "a volume that has grown",
    (old) => (old.one("volumes", { name: "data" }).size = 2),
    /^data: expected at most 1 GiB, got 2/,
  ],
  [
    "a root disk that has grown",
    (old) => ((old.one("servers", { name: "web" }).flavor as Json).disk = 3),
    /^web-root: expected at most 1 GiB, got 3/,
  ],
  [
    "a plan with a root disk that doesn't exist",
    (old) =>
      (old.one("attachments", { server: old.one("servers", { name: "web" }).id }).device =
        "/dev/vda"),
    /^web: expected a root disk of Nova's, got the volume/,
  ],
  [
    "a host that is down",
    (old) => (old.one("servers", { name: "web" }).host_status = "DOWN"),
    /^web: its host in old is down/,
  ],
  [
    "a flavor that no host takes",
    (_, plan) => (plan.flavors[0]!.extraSpecs["hw:mem_page_size"] = "large"),
    /^web: an empty server with its hardware has failed: it is in error: No valid host was found\. Fix/,
  ],
] satisfies [string, (old: Cloud, plan: Plan) => unknown, RegExp][])
  test.serial(`${what} fails while the server still runs, and leaves no copy`, async (t) => {
    const { old, plan, world } = await start(t);
    change(old, plan);
    await t.throwsAsync(world.run(plan, WEB), { message });
    t.is(old.one("servers", { name: "web" }).status, "ACTIVE");
    t.is(old.all("volumes").length, 3);
    t.deepEqual([world.cloud.all("servers"), world.cloud.all("volumes")], [[], []]);
  });

test.serial(
  "a check clones one volume of a kind, and names a volume that the plan lacks",
  async (t) => {
    const { old, plan, world } = await start(t);
    plan.projects[0]!.quotas!.volume.gigabytes = -1;
    Object.assign(webOf(plan).disks[1]!, { sizeGiB: 2000, fitsGlance: true });
    await world.run(plan, { approves: false });
    t.deepEqual(
      old.changes.map((line) => line.split(" ")[0]),
      ["POST", "DELETE"],
    );
    t.deepEqual(world.cloud.changes, []);
    webOf(plan).disks = webOf(plan).disks.slice(0, 1);
    await world.run(plan, { ...WEB, approves: false });
    t.regex(world.said.join("\n"), /^warning: web has the volume \S+, which the plan lacks/m);
  },
);

test.serial(
  "a server whose power was cut isn't copied, and gets its time in the next run",
  async (t) => {
    const { old, plan, world } = await start(t);
    const web = Object.assign(old.one("servers", { name: "web" }), { stopSeconds: 300 });
    for (const approves of [true, false])
      await t.throwsAsync(world.run(plan, { ...WEB, approves }), {
        message: /^web: its stop took 61 s, and Nova cuts the power after 60 s/,
      });
    t.deepEqual(world.cloud.all("volumes"), []);

    await old.admin.ask("POST", "compute", `/servers/${web.id}/action`, { "os-start": null });
    old.settle();
    old.changes.length = 0;
    world.onSay = (line) => {
      if (line.includes("shut it down from inside now")) stop(old, web, null);
    };
    await world.run(plan, WEB);
    t.notRegex(old.changes.join(), /os-stop/);
    t.is(world.cloud.one("servers", { name: "web" }).status, "ACTIVE");
  },
);

test.serial("by default, and in a plan of 0.5.0, a slow server keeps its power", async (t) => {
  for (const isOld of [false, true]) {
    const { old, world } = await start(t);
    const web = Object.assign(old.one("servers", { name: "web" }), { stopSeconds: 300 });
    const plan = await world.plan(["openstack:old"]);
    if (isOld) delete webOf(plan).shutdown;
    world.onSay = (line) => {
      if (line.includes("shut it down from inside now")) stop(old, web, null);
    };
    await world.run(plan, WEB);
    t.notRegex(old.changes.join(), /os-stop/);
    t.is(world.cloud.one("servers", { name: "web" }).status, "ACTIVE");
  }
});

test.serial("a forced copy isn't called clean", async (t) => {
  const { old, plan, world } = await start(t);
  old.one("servers", { name: "web" }).stopSeconds = 300;
  webOf(plan).shutdown = "force";
  await world.run(plan, WEB);
  t.true(world.said.includes("web: not checked: that its source was shut down cleanly"));
});

/** The network inside is shared with the administrator's project, and with lab, which has a port there. */
async function shared(old: Cloud): Promise<void> {
  const { id: object_id } = old.one("networks", { name: "inside" });
  const lab = old.add("projects", { name: "lab", domain_id: "default", enabled: true, tags: [] });
  for (const target_tenant of ["admin", lab.id, "deleted"])
    await old.neutron("rbac_policy", {
      object_type: "network",
      object_id,
      action: "access_as_shared",
      target_tenant,
    });
  await old.neutron("port", { project_id: lab.id, network_id: object_id, name: "probe" });
  for (const table of ["servers", "volumes", "images"])
    for (const row of old.all(table)) old.drop(table, row);
}

const usersOf = ({ cloud }: World): unknown[] =>
  cloud
    .all("rbac-policies", { object_id: cloud.one("networks", { name: "inside" }).id })
    .map(
      ({ target_tenant }) => cloud.all("projects", { id: target_tenant })[0]?.name ?? target_tenant,
    );

test.serial("a network is shared with the same projects, once", async (t) => {
  const { old, world } = await start(t);
  await shared(old);
  const plan = await world.plan(["openstack:old"]);
  await world.run(plan);
  t.deepEqual(usersOf(world), ["admin", "lab"]);
  world.cloud.drop("rbac-policies", world.cloud.one("rbac-policies", { target_tenant: "admin" }));
  await world.run(plan);
  t.deepEqual(usersOf(world), ["lab"]);
});

test.serial("a project that moves later gets its rule", async (t) => {
  const { old, world } = await start(t);
  await shared(old);
  const run = async (project: string): Promise<void> =>
    world.run(await world.plan(["openstack:old"], { project: [project] }));
  await t.throwsAsync(run("lab"), {
    message: /has no network inside\. Fix: import the project research first/,
  });
  await run("research");
  t.regex(
    world.said.join("\n"),
    /^warning: the network inside can't be shared with the project lab yet/m,
  );
  await run("lab");
  t.deepEqual(usersOf(world), ["admin", "lab"]);
  t.is(
    world.cloud.one("ports", { name: "probe" }).network_id,
    world.cloud.one("networks", { name: "inside" }).id,
  );
});

test.serial("networks, routers and ports keep their settings", async (t) => {
  const { old, world } = await start(t);
  await shared(old);
  const network = { mtu: 1400, dns_domain: "example.org.", description: "Back end" };
  const port = {
    admin_state_up: false,
    extra_dhcp_opts: [{ opt_name: "ntp-server", opt_value: "10.0.0.5", ip_version: 4 }],
  };
  Object.assign(old.one("networks", { name: "inside" }), network);
  Object.assign(old.one("ports", { name: "vip" }), port);
  old.one("routers", {}).admin_state_up = false;
  old.one("rbac-policies", { target_tenant: "deleted" }).target_tenant = "*";
  const plan = await world.plan(["openstack:old"]);
  await world.run(plan);
  t.like(world.cloud.one("networks", { name: "inside" }), network);
  t.like(world.cloud.one("ports", { name: "vip" }), port);
  t.false(world.cloud.one("routers", {}).admin_state_up);
  t.true(usersOf(world).includes("*"));
  plan.projects[0]!.networks[0]!.mtu = 9000;
  await world.run(plan);
  t.regex(
    world.said.join("\n"),
    /^warning: the network inside has an MTU of 1400 instead of 9000/m,
  );
});
