import test from "ava";
import type { Plan, Server } from "../../cli/import/plan";
import type { Json } from "../../components/access/openstack";
import type { Row } from "./support/cloud/core";
import { stop } from "./support/cloud/nova";
import { start } from "./support/old-cloud";
import type { Cloud, World } from "./support/world";

// What a plan makes of each field of another OpenStack.

const plan = (world: World): Promise<Plan> =>
  world.plan(["openstack:old"], { project: ["research"], stopByNova: true });
const webOf = ({ projects }: Plan): Server => projects[0]!.servers[0]!;
const web = (old: Cloud): Row => old.one("servers", { name: "web" });
const port = (old: Cloud): Row => old.one("ports", { device_id: web(old).id });
const specs = (old: Cloud): Json => (web(old).flavor as Json).extra_specs as Json;

const THINGS: Record<string, (old: Cloud) => Json> = {
  "server web": web,
  "port \\S+ of web": port,
  "port vip": (old) => old.one("ports", { name: "vip" }),
  "network inside": (old) => old.one("networks", { name: "inside" }),
  "subnet 10.0.0.0/24": (old) => old.one("subnets", { cidr: "10.0.0.0/24" }),
  "router out": (old) => old.one("routers", {}),
  "floating IP 203.0.113.2": (old) => old.one("floatingips", {}),
  "security group www": (old) => old.one("security-groups", { name: "www" }),
  "volume data": (old) => old.one("volumes", { name: "data" }),
  "volume spare": (old) => old.one("volumes", { name: "spare" }),
};

test.serial("an unknown field of any thing is named, without its value", async (t) => {
  const { old, world } = await start(t);
  for (const [i, thing] of Object.values(THINGS).entries())
    thing(old)[`new${i}`] = i ? "hush" : false;
  (web(old).flavor as Json).ofFlavor = 1;
  old.one("attachments", { server: web(old).id }).ofAttachment = 1;
  old.one("security-group-rules", { port_range_min: 80 }).ofRule = 1;
  (old.one("routers", {}).external_gateway_info as Json).ofGateway = 1;
  const notes = (await plan(world)).notes.join("\n");
  for (const [i, subject] of Object.keys(THINGS).entries())
    t.regex(notes, new RegExp(`^research: ${subject}: .*doesn't know .*field new${i}\\b`, "m"));
  for (const field of ["ofFlavor", "ofAttachment", "ofRule", "ofGateway"])
    t.true(notes.includes(field));
  t.false(notes.includes("hush"));
});

test.serial("what stays behind is noted", async (t) => {
  const { old, world } = await start(t);
  const cases: [string, Json, string][] = [
    ["server web", { locked: true }, "it is locked"],
    ["server web", { server_groups: ["x"] }, "leaves its server group"],
    ["server web", { "OS-EXT-AZ:availability_zone": "east" }, "leaves the zone east"],
    ["server web", { "OS-EXT-SRV-ATTR:user_data": "eA==" }, "user data stays behind"],
    ["port \\S+ of web", { admin_state_up: false }, "was unplugged"],
    ["port \\S+ of web", { "binding:profile": { tag: 5 } }, "binding profile"],
    ["port vip", { dns_name: "www" }, "DNS name"],
    ["network inside", { qos_policy_id: "x" }, "QoS policy"],
    ["network inside", { vlan_transparent: true }, "VLAN tags"],
    ["subnet 10.0.0.0/24", { subnetpool_id: "x" }, "subnet pool"],
    ["router out", { external_gateways: [{}, {}] }, "only its first gateway"],
    ["floating IP 203.0.113.2", { port_forwardings: [{}] }, "port forwardings"],
    ["security group www", { tags: ["prod"] }, "its tags"],
    ["volume data", { metadata: { readonly: "True" } }, "become writable"],
    ["volume spare", { multiattach: true }, "multiattach"],
  ];
  for (const [subject, fields] of cases) Object.assign(THINGS[subject]!(old), fields);
  const result = await plan(world);
  for (const [subject, , note] of cases)
    t.regex(result.notes.join("\n"), new RegExp(`^research: ${subject}: .*${note}`, "m"));
  t.deepEqual(webOf(result).blockers, []);
});

test.serial("a flavor's rule for a TPM's key blocks no server without a TPM", async (t) => {
  const { old, world } = await start(t);
  specs(old)["hw:tpm_secret_security"] = "host";
  const result = await plan(world);
  t.deepEqual(webOf(result).blockers, []);
  t.notRegex(JSON.stringify(result), /tpm_secret/);
});

for (const [what, change, blocker] of [
  [
    "a TPM",
    (old) => (specs(old)["hw:tpm_version"] = "2.0"),
    /^it has a TPM.*hw:tpm_version of its flavor/,
  ],
  ["a vGPU", (old) => (specs(old)["resources1:VGPU"] = "1"), /^it uses a device of its host/],
  [
    "an SR-IOV port",
    (old) => (port(old)["binding:vnic_type"] = "direct"),
    /: it uses a device of its host \(direct\)/,
  ],
  [
    "another CPU",
    (old) => ((web(old).properties as Json).hw_architecture = "aarch64"),
    /not an x86 machine \(aarch64\)/,
  ],
  ["a kernel in Glance", (old) => (web(old)["OS-EXT-SRV-ATTR:kernel_id"] = "k"), /boots a kernel/],
  ["a CD as root disk", (old) => (old.one("images", {}).disk_format = "iso"), /boots from a CD/],
  [
    "a shared volume",
    (old) => (old.one("volumes", { name: "data" }).attachments as Json[]).push({ server_id: "x" }),
    /^it shares disks with other VMs \(the volume data\)/,
  ],
  [
    "a root disk of unknown size",
    (old) => {
      (web(old).flavor as Json).disk = 0;
      old.one("images", {}).disk_format = "qcow2";
    },
    /tells the size of its disk/,
  ],
  [
    "a shared network with the name of an own one",
    (old) =>
      (port(old).network_id = Object.assign(old.one("networks", { name: "lan" }), {
        name: "inside",
      }).id),
    /its network inside has the name of one of the project's own/,
  ],
] satisfies [string, (old: Cloud) => unknown, RegExp][])
  test.serial(`${what} is a blocker`, async (t) => {
    const { old, world } = await start(t);
    change(old);
    t.regex(webOf(await plan(world)).blockers.join("\n"), blocker);
  });

test.serial("the root device decides which disk boots, and not the image", async (t) => {
  const { old, world } = await start(t);
  const db = Object.assign(old.one("servers", { name: "db" }), {
    image: { id: old.one("images", {}).id },
  });
  const { disks } = (await plan(world)).projects[0]!.servers[1]!;
  t.deepEqual(
    disks.map(({ name }) => name),
    ["boot"],
  );
  old.one("attachments", { server: db.id }).device = "/dev/vdb";
  Object.assign(db, { image: "" });
  t.regex(
    (await plan(world)).projects[0]!.servers[1]!.blockers.join(),
    /no volume is at its root device/,
  );
});

test.serial("hardware comes from what Nova has kept, and in Xena from the image", async (t) => {
  const { old, world } = await start(t);
  Object.assign(old.one("images", {}), { hw_firmware_type: "bios", os_shutdown_timeout: "300" });
  (web(old).properties as Json).os_secure_boot = "required";
  old.one("attachments", { server: web(old).id }).device = "/dev/sda";
  t.like(webOf(await plan(world)), {
    firmware: "uefi",
    secureBoot: true,
    shutdownSeconds: 300,
    disks: [{ bus: undefined }, { bus: "scsi" }],
  });
  old.minor = 90;
  const xena = await plan(world);
  t.like(webOf(xena), { firmware: "bios", secureBoot: false, hostname: "web" });
  await t.notThrowsAsync(world.run(xena, { approves: false }));
});

test.serial("ports are in the order of the cards", async (t) => {
  const { old, world } = await start(t);
  const { id: device_id, project_id } = web(old);
  const macs = [port(old).mac_address, "fa:16:3e:00:00:02", "fa:16:3e:00:00:03"];
  for (const [name, mac_address] of [
    ["inside", macs[2]],
    ["lan", macs[1]],
  ]) {
    const { id } = await old.neutron("port", {
      project_id,
      mac_address,
      network_id: old.one("networks", { name }).id,
    });
    Object.assign(old.one("ports", id), { device_id, device_owner: "compute:nova" });
  }
  const address = (i: number): Json => ({ "OS-EXT-IPS-MAC:mac_addr": macs[i] });
  Object.assign(web(old), {
    cards: macs,
    addresses: { inside: [address(0), address(2)], lan: [address(1)] },
  });
  t.deepEqual(
    webOf(await plan(world)).ports.map(({ mac }) => mac),
    macs,
  );
  web(old).status = "SHUTOFF";
  t.regex(
    (await plan(world)).notes.join("\n"),
    /server web: the API doesn't tell the order of its cards/,
  );
});

test.serial("a server that may be slow is shut down from inside", async (t) => {
  const { old, world } = await start(t);
  t.is(webOf(await plan(world)).shutdown, "nova");
  old.one("images", {}).os_type = "windows";
  const windows = await plan(world);
  t.like(webOf(windows), { system: "windows", shutdown: "inside" });
  t.regex(windows.notes.join("\n"), /server web: Cloudbase-Init would reset/);
  await t.throwsAsync(world.run(windows), {
    message: /^web: Cloudbase-Init .* cloudbaseInit: false/,
  });
  t.deepEqual(old.changes, []);

  delete old.one("images", {}).os_type;
  stop(old, Object.assign(web(old), { stopSeconds: 90 }));
  old.settle();
  const cut = await plan(world);
  t.is(webOf(cut).shutdown, "force");
  t.regex(cut.notes.join("\n"), /server web: Nova cut its power/);
  web(old).status = "ACTIVE";
  t.is(webOf(await plan(world)).shutdown, "inside");
});
