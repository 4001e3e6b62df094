import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { stringify } from "yaml";
import { runExport } from "../../cli/operations/import/export";
import { type Plan, readPlan } from "../../cli/operations/import/plan";
import type { Json } from "../../components/access/openstack";
import type { Row } from "./support/cloud/core";
import { PASSWORD } from "./support/cloud/keystone";
import { rootFile } from "./support/cloud/nova";
import { addImage, addVolume, imageFile, volumeFile } from "./support/cloud/storage";
import { Cloud, MIB, rawDisk, World } from "./support/world";

// A project moves from one OpenStack cloud to another.

const KEY = "ssh-ed25519 AAAA test";

/** The project research. Its servers have the addresses that Neutron would give to DHCP and to a gateway. */
async function oldCloud(t: ExecutionContext, world: World): Promise<Cloud> {
  const old = await Cloud.start(t, world.at("old"));
  const project_id = old.add("projects", {
    name: "research",
    domain_id: "default",
    enabled: true,
    tags: [],
    description: "Stars",
  }).id;
  const user = old.add("users", { name: "user1", domain_id: "default" }).id;
  for (const each of ["root", user]) old.add("assignments", { user: each, project: project_id });
  old.add("keypairs", { name: "me@laptop", user_id: user, type: "ssh", public_key: KEY });
  old.add("quotas", {
    project: project_id,
    service: "volume",
    limits: { volumes: 3, gigabytes: 3 },
  });
  const make = (kind: string, fields: Json): Promise<Row> =>
    old.neutron(kind, { project_id, ...fields });

  const external = old.one("networks", { name: "external" }).id;
  const { id: network_id } = await make("network", { name: "inside" });
  const v4 = await make("subnet", {
    network_id,
    ip_version: 4,
    cidr: "10.0.0.0/24",
    gateway_ip: "10.0.0.1",
    enable_dhcp: false,
    dns_nameservers: ["10.0.0.53"],
  });
  v4.enable_dhcp = true;
  await make("subnet", {
    network_id,
    ip_version: 6,
    cidr: "fd00::/64",
    gateway_ip: "fd00::1",
    ipv6_address_mode: "slaac",
  });
  const floating = await make("floatingip", {
    floating_network_id: external,
    floating_ip_address: "203.0.113.2",
  });
  const router = await make("router", {
    name: "out",
    external_gateway_info: { network_id: external },
  });
  await old.admin.ask("PUT", "network", `/v2.0/routers/${router.id}/add_router_interface`, {
    subnet_id: v4.id,
  });
  router.routes = old.one("routers", router.id).routes = [
    { destination: "10.9.0.0/24", nexthop: "10.0.0.9" },
  ];
  Object.assign(old.one("subnets", v4.id), v4);
  const group = await make("security_group", { name: "www" });
  await make("security_group_rule", {
    security_group_id: group.id,
    direction: "ingress",
    protocol: "tcp",
    port_range_min: 80,
    port_range_max: 80,
    remote_group_id: group.id,
  });
  await old.admin.remove(
    "network",
    `/v2.0/security-group-rules/${old.one("security-group-rules", { security_group_id: group.id, ethertype: "IPv6" }).id}`,
  );
  const port = (ip_address: string, more: Json = {}): Promise<Row> =>
    make("port", { network_id, fixed_ips: [{ ip_address }], security_groups: [group.id], ...more });
  const [web, db] = [
    await port("10.0.0.3", { allowed_address_pairs: [{ ip_address: "10.0.0.9" }] }),
    await port("10.0.0.2"),
  ];
  (old.one("ports", web.id).fixed_ips as Json[]).push({ ip_address: "fd00::f816:3eff:fe00:1" });
  await port("10.0.0.9", { name: "vip" });
  Object.assign(old.one("floatingips", floating.id), {
    port_id: web.id,
    fixed_ip_address: "10.0.0.3",
  });

  const image = addImage(old, {
    name: "base",
    owner: project_id,
    status: "active",
    size: 2 * MIB,
    disk_format: "raw",
    container_format: "bare",
    hw_firmware_type: "uefi",
    hw_machine_type: "pc-q35-6.2",
    os_glance_failed_import: "",
    file: "/file",
  });
  rawDisk(imageFile(old, image), 2);
  const [data, boot] = ["data", "boot", "spare"].map((name) => {
    const volume = addVolume(old, {
      name,
      project_id,
      size: 1,
      bootable: String(name === "boot"),
      metadata: { use: name },
    });
    rawDisk(volumeFile(old, volume), 1024);
    return { uuid: volume.id, boot_index: name === "boot" ? 0 : -1 };
  });
  const extra_specs = { "hw:cpu_sockets": "1", "aggregate_instance_extra_specs:rack": "a" };
  const flavorRef = old.add("flavors", {
    name: "tiny",
    vcpus: 1,
    ram: 256,
    disk: 1,
    swap: 0,
    extra_specs,
    "os-flavor-access:is_public": true,
  }).id;
  const member = await old.admin.inProject(project_id);
  for (const server of [
    {
      name: "web",
      imageRef: image.id,
      networks: [{ port: web.id }],
      block_device_mapping_v2: [data],
      metadata: { role: "web", admin_pass: "secret" },
    },
    { name: "db", networks: [{ port: db.id }], block_device_mapping_v2: [boot] },
  ])
    await member.post("compute", "/servers", "server", { server: { flavorRef, ...server } });
  old.settle();
  rawDisk(
    rootFile(
      old,
      Object.assign(old.one("servers", { name: "web" }), { key_name: "me@laptop", user_id: user }),
    ),
    1024,
  );
  old.one("servers", { name: "db" }).status = "SHUTOFF";

  process.env.OS_CLIENT_CONFIG_FILE = world.at("clouds.yaml");
  const auth = {
    auth_url: `${old.url}/identity`,
    username: "admin",
    password: PASSWORD,
    project_name: "admin",
    user_domain_name: "Default",
    project_domain_id: "default",
  };
  fs.writeFileSync(
    world.at("clouds.yaml"),
    stringify({ clouds: { old: { auth, region_name: "RegionOne" } } }).replaceAll('"', ""),
  );
  old.changes.length = 0;
  return old;
}

async function start(t: ExecutionContext): Promise<{ old: Cloud; plan: Plan; world: World }> {
  const world = await World.start(t);
  const old = await oldCloud(t, world);
  world.cloud.add("users", { name: "user1", domain_id: "default" });
  return { old, world, plan: await world.plan(["openstack:old"]) };
}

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
  t.is(cloud.one("servers", { name: "db" }).status, "SHUTOFF");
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
      "research: create its users and their roles yourself: user1",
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
  world.cloud.losesAnswer = (request) => request.includes('-copied":"268435456');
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
  old.one("ports", { device_id: web.id }).trunk_details = {};
  const { projects } = await world.plan(["openstack:old"], { project: ["research"] });
  t.regex(
    projects[0]!.servers[0]!.blockers.join("\n"),
    /is a trunk.*\n.*is encrypted.*\nit is PAUSED.*\n.*ephemeral disk/,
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
