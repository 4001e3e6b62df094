import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { runExport } from "../../cli/import/export";
import { readPlan } from "../../cli/import/plan";
import type { Json } from "../../components/access/openstack";
import { PASSWORD } from "./support/cloud/keystone";
import { rootFile } from "./support/cloud/nova";
import { imageFile } from "./support/cloud/storage";
import { KEY, start } from "./support/old-cloud";
import { type Cloud, MIB, rawDisk, type World } from "./support/world";

// A project moves from one OpenStack cloud to another.

function hasMoved(t: ExecutionContext, old: Cloud, { at, cloud }: World): void {
  const names = (where: Cloud, table: string): unknown[] =>
    where
      .all(table)
      .map(({ name }) => name)
      .sort();
  const { id: project_id } = cloud.one("projects", { name: "research", description: "Stars" });
  t.deepEqual(names(cloud, "volumes"), ["boot", "data", "spare", "web-root"]);
  for (const name of ["boot", "data", "spare"]) t.true(cloud.holds(name, old.volume(name)));
  t.true(cloud.holds("web-root", rootFile(old, old.one("servers", { name: "web" }))));
  t.like(cloud.one("volumes", { name: "web-root", project_id }).volume_image_metadata, {
    hw_firmware_type: "uefi",
    hw_machine_type: "q35",
  });
  t.deepEqual(names(cloud, "images"), ["base"]);
  t.deepEqual(
    fs.readFileSync(imageFile(cloud, cloud.one("images", { owner: project_id }))),
    fs.readFileSync(imageFile(old, old.one("images", {}))),
  );

  t.deepEqual(names(cloud, "servers"), ["db", "web"]);
  const web = cloud.one("servers", { name: "web", project_id });
  t.like(web, {
    status: "ACTIVE",
    key: KEY,
    metadata: { role: "web", admin_pass: undefined },
    flavor: { original_name: "tiny" },
  });
  t.deepEqual((web.flavor as Json).extra_specs, { "hw:cpu_sockets": "1" });
  t.like(cloud.one("servers", { name: "db" }), {
    status: "SHUTOFF",
    "OS-EXT-SRV-ATTR:hostname": "mq1.example.org",
  });
  t.deepEqual(names(cloud, "keypairs"), ["me@laptop"]);
  const port = cloud.one("ports", { device_id: web.id });
  t.like(port, {
    mac_address: old.one("ports", { device_id: old.one("servers", { name: "web" }).id })
      .mac_address,
    fixed_ips: [{ ip_address: "10.0.0.3" }],
    allowed_address_pairs: [{ ip_address: "10.0.0.9" }],
  });
  t.like(cloud.one("ports", { name: "vip" }), { fixed_ips: [{ ip_address: "10.0.0.9" }] });
  t.like(cloud.all("floatingips"), [{ floating_ip_address: "203.0.113.2", port_id: port.id }]);
  t.like(cloud.one("subnets", { cidr: "10.0.0.0/24" }), {
    enable_dhcp: true,
    dns_nameservers: ["10.0.0.53"],
  });
  t.deepEqual(
    cloud.all("routers").map(({ routes }) => routes),
    [[{ destination: "10.9.0.0/24", nexthop: "10.0.0.9" }]],
  );
  const group = cloud.one("security-groups", { name: "www" });
  t.deepEqual(port.security_groups, [group.id]);
  t.deepEqual(
    (group.security_group_rules as Json[]).map((rule) => [
      rule.direction,
      rule.ethertype,
      rule.port_range_min,
      rule.remote_group_id,
    ]),
    [
      ["egress", "IPv4", null, null],
      ["ingress", "IPv4", 80, group.id],
    ],
  );
  // With room for the disk that was Nova's.
  t.like(cloud.one("quotas", { service: "volume" }).limits, { volumes: 4, gigabytes: 4 });

  t.deepEqual([names(old, "volumes"), names(old, "images")], [["boot", "data", "spare"], ["base"]]);
  t.is(old.all("servers", { status: "SHUTOFF" }).length, 2);
  t.deepEqual(fs.existsSync(at("work")) ? fs.readdirSync(at("work")) : [], []);
}

test.serial(
  "a project moves with its data and addresses, one server before the rest",
  async (t) => {
    const { old, plan, world } = await start(t);
    t.deepEqual(old.changes, []);
    t.deepEqual(plan.notes, [
      "these projects move only with --project: admin, service",
      "research: server web, server db: the import leaves out aggregate_instance_extra_specs:rack of its flavor, so it may get any host",
      "research: server web: the import leaves out admin_pass of its metadata",
      "research: create its users and their roles yourself: user1",
      "old has volumes in Ceph. For a short outage, write the plan with --ceph-host USER@HOST, and those disks are copied while their servers run",
    ]);
    t.notRegex(fs.readFileSync(world.at("import.yaml"), "utf8"), /secret|password/);
    await world.run(plan, { servers: ["db"] });
    t.is(old.one("servers", { name: "web" }).status, "ACTIVE");
    await world.run(plan);
    hasMoved(t, old, world);
  },
);

test.serial("it moves through files, without the old cloud", async (t) => {
  const { old, plan, world } = await start(t);
  for (const [folder, servers] of [
    ["first", ["db"]],
    ["second", []],
  ] as const)
    await runExport(
      {
        plan:
          folder === "first"
            ? plan
            : {
                ...plan,
                projects: plan.projects.map((each) => ({
                  ...each,
                  servers: each.servers.slice(0, 1),
                })),
              },
        servers,
        folder: world.at(folder),
        approve: () => Promise.resolve(true),
      },
      world.say,
    );
  old.close();
  fs.renameSync(world.at("second"), world.at("carried"));
  await t.throwsAsync(
    world.run(readPlan(world.at("first/plan.yaml")), { folder: world.at("first") }),
    { message: /first has an export, which must stay/ },
  );
  for (const folder of ["first", "carried"])
    await world.run(readPlan(world.at(`${folder}/plan.yaml`)));
  hasMoved(t, old, world);
});

test.serial("it goes on after a lost answer to each kind of request, in both clouds", async (t) => {
  const { old, plan, world } = await start(t);
  const lost = new Set<string>();
  for (const cloud of [old, world.cloud])
    cloud.losesAnswer = (request) => {
      const kind = cloud.url + request.replace(/[\da-f-]{36}|:("[^"]*"|\d+)/g, "");
      return !lost.has(kind) && Boolean(lost.add(kind));
    };
  old.one("images", { name: "base" }).cutAt = MIB;
  const failures: string[] = [];
  const others = (): string[] => failures.filter((each) => !each.includes("the answer was lost"));
  while (world.said.at(-1) !== "the import is complete" && others().length < 2)
    await world.run(plan).catch((error: unknown) => failures.push((error as Error).message));
  t.deepEqual(others(), ["the download of base ended: aborted. Fix: run the command again"]);
  t.true(failures.length > 30);
  hasMoved(t, old, world);
});

test.serial("a server that ran again is copied again", async (t) => {
  const { old, plan, world } = await start(t);
  const web = old.one("servers", { name: "web" });
  // The trial before the shutdown has a volume too.
  world.cloud.losesAnswer = (request) =>
    request.includes("os-set_bootable") && web.status === "SHUTOFF";
  await t.throwsAsync(world.run(plan, { servers: ["web"] }));
  world.cloud.losesAnswer = () => false;
  await old.admin.ask("POST", "compute", `/servers/${web.id}/action`, { "os-start": null });
  rawDisk(rootFile(old, web), 1024, [5]);
  await world.run(plan, { servers: ["web"] });
  t.true(world.cloud.holds("web-root", rootFile(old, web)));
});

test.serial("what can't move blocks its server", async (t) => {
  const { old, world } = await start(t);
  const web = Object.assign(old.one("servers", { name: "web" }), { status: "PAUSED" });
  Object.assign(web.flavor as Json, { ephemeral: 10 });
  old.one("volumes", { name: "data" }).encrypted = true;
  old.one("ports", { device_id: web.id }).trunk_details = { trunk_id: "x" };
  const { projects } = await world.plan(["openstack:old"], { project: ["research"] });
  t.regex(
    projects[0]!.servers[0]!.blockers.join("\n"),
    /is a trunk.*\nit is encrypted \(the volume data\).*\nit is PAUSED.*\n.*ephemeral disk/,
  );
  t.deepEqual(projects[0]!.servers[1]!.blockers, []);
});

test.serial("a security group that other servers use keeps its rules", async (t) => {
  const { old, plan, world } = await start(t);
  const { cloud } = world;
  const project_id = cloud.add("projects", { name: "research", domain_id: "default", tags: [] }).id;
  const group = await cloud.neutron("security_group", { project_id, name: "www" });
  await cloud.neutron("port", {
    project_id,
    network_id: cloud.one("networks", { name: "lan" }).id,
    security_groups: [group.id],
  });
  await t.throwsAsync(world.run(plan), {
    message: /its security group www is in use, and has other rules/,
  });
  t.deepEqual(old.changes, []);
});

test.serial("a wrong cloud, project or password gets one clear error", async (t) => {
  const { world } = await start(t);
  await t.throwsAsync(world.plan(["openstack:odl"]), {
    message: /has no cloud odl\. Fix: did you mean old\?$/,
  });
  await t.throwsAsync(world.plan(["openstack:old"], { project: ["reserch"] }), {
    message: /did you mean research/,
  });
  const file = world.at("clouds.yaml");
  fs.writeFileSync(
    file,
    fs.readFileSync(file, "utf8").replace(`password: ${PASSWORD}`, "password: wrong"),
  );
  await t.throwsAsync(world.plan(["openstack:old"]), {
    message: /^Keystone issues no token for admin: HTTP 401\. Fix: check old in /,
  });
  fs.appendFileSync(file, 'password: "wrong');
  await t.throwsAsync(world.plan(["openstack:old"]), {
    message: /clouds\.yaml:\d+: invalid YAML\. Fix: check indentation and quotes$/,
  });
});
