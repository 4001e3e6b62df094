import * as fs from "node:fs";
import type { ExecutionContext } from "ava";
import { stringify } from "yaml";
import type { Plan } from "../../../cli/import/plan";
import type { Json } from "../../../components/access/openstack";
import type { Row } from "./cloud/core";
import { PASSWORD } from "./cloud/keystone";
import { rootFile } from "./cloud/nova";
import { addImage, addVolume, imageFile, volumeFile } from "./cloud/storage";
import { Cloud, MIB, rawDisk, World } from "./world";

/** Another OpenStack cloud, with a project to move. */

export const KEY = "ssh-ed25519 AAAA test";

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
  // It was renamed.
  Object.assign(old.one("servers", { name: "db" }), {
    status: "SHUTOFF",
    "OS-EXT-SRV-ATTR:hostname": "mq1.example.org",
  });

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

export async function start(
  t: ExecutionContext,
): Promise<{ old: Cloud; plan: Plan; world: World }> {
  const world = await World.start(t);
  const old = await oldCloud(t, world);
  world.cloud.add("users", { name: "user1", domain_id: "default" });
  return { old, world, plan: await world.plan(["openstack:old"], { stopByNova: true }) };
}
