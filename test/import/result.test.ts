import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import type { Plan, Server } from "../../cli/import/plan";
import { userDataOf } from "../../cli/import/target/user-data";
import type { Json } from "../../components/access/openstack";
import { BOOTED, type Moment } from "./support/cloud/hypervisor";
import { type Cloud, MIB, rawDisk, scratch, World } from "./support/world";

// What the new cloud makes of any plan, and what `run` looks at before it says "imported".

async function start(t: ExecutionContext): Promise<{ plan: Plan; server: Server; world: World }> {
  const world = await World.start(t);
  const disks = ["web", "data", "logs"].map((name) => rawDisk(world.at(`${name}.raw`), 2));
  const plan = await world.plan(disks, { network: "lan", project: ["shop"] });
  const server = plan.projects[0]!.servers[0]!;
  return { plan, server, world };
}

const report = ({ said }: World): string[] =>
  said.filter((line) => /^web: (imported|(not )?checked)/.test(line));

test.serial(
  "a server gets its host name, buses, cards, Secure Boot and the agent's channel",
  async (t) => {
    const { plan, server, world } = await start(t);
    const macs = ["52:54:00:00:00:09", "52:54:00:00:00:01"];
    Object.assign(server, {
      hostname: "mq1.example.org",
      firmware: "uefi",
      secureBoot: true,
      ports: macs.map((mac, i) => ({ ...server.ports[0]!, mac, enabled: i === 0 })),
    });
    server.disks[0]!.bus = "sata";
    server.disks[1]!.bus = "virtio";
    server.disks[2]!.bus = undefined;
    world.cloud.boot = [
      { ...BOOTED, console: BOOTED.console.replace("\r", "\nsecureboot: Secure boot enabled\r") },
    ];
    await world.run(plan);
    const { cloud } = world;
    t.like(cloud.one("servers", {}), {
      "OS-EXT-SRV-ATTR:hostname": "mq1.example.org",
      "OS-EXT-SRV-ATTR:user_data": userDataOf(server),
      cards: macs,
      properties: {
        os_secure_boot: "required",
        hw_machine_type: "q35",
        hw_qemu_guest_agent: "yes",
      },
    });
    t.deepEqual(
      cloud.all("attachments").map(({ device }) => device),
      ["/dev/sda", "/dev/vda", "/dev/sdb"],
    );
    t.deepEqual(
      cloud.all("ports").map(({ status }) => status),
      ["ACTIVE", "DOWN"],
    );
    t.deepEqual(report(world).slice(1), [
      "web: checked: Nova has its 3 disks, 2 ports, hostname and UEFI as planned",
      "web: checked: its kernel reports Secure Boot",
      "web: checked: its console shows a login prompt",
      "web: not checked: its services, and the addresses and mounts inside it",
    ]);
  },
);

const host = (cloud: Cloud, fields: Json): unknown => Object.assign(cloud.one("hosts", {}), fields);

for (const [what, change, message] of [
  [
    "a host name with an underscore",
    (server) => (server.hostname = "db_1"),
    /expected a hostname of .*, got db_1/,
  ],
  ["a tag with a slash", (server) => (server.tags = ["a/b"]), /expected a tag of .*, got a\/b/],
  [
    "a long value of metadata",
    (server) => (server.metadata = { a: "x".repeat(256) }),
    /its metadata a: /,
  ],
  ["Secure Boot with BIOS", (server) => (server.secureBoot = true), /Secure Boot needs UEFI/],
  [
    "Secure Boot without its firmware",
    (server, cloud) => [
      Object.assign(server, { firmware: "uefi", secureBoot: true }),
      host(cloud, { traits: [] }),
    ],
    /no compute host with room for it has COMPUTE_SECURITY_UEFI_SECURE_BOOT/,
  ],
  [
    "IDE with UEFI",
    (server) => [(server.firmware = "uefi"), (server.disks[2]!.bus = "ide")],
    /q35 has no IDE/,
  ],
  [
    "a server larger than each host",
    (_, cloud) => host(cloud, { MEMORY_MB: 2047 }),
    /has room for its 2 CPUs and 2048 MiB\. Fix/,
  ],
  [
    "a disabled host",
    (_, cloud) => host(cloud, { traits: ["COMPUTE_STATUS_DISABLED"] }),
    /no compute host has room/,
  ],
  [
    "a zone without hosts",
    (server, cloud) =>
      cloud.add("aggregates", { uuid: "a", availability_zone: (server.zone = "nova") }),
    /no compute host in nova has room/,
  ],
  [
    "servers that fit only one at a time",
    (server, cloud, { projects }) => [
      host(cloud, { MEMORY_MB: 3072 }),
      (projects[0]!.servers = [server, { ...server, id: "db", name: "db" }]),
    ],
    /^db: .* beside the servers before it/,
  ],
  [
    "a flavor of that name without its extra specs",
    ({ flavor: name }, cloud, { flavors }) => [
      cloud.add("flavors", { name, vcpus: 2, ram: 2048, extra_specs: {} }),
      (flavors[0]!.extraSpecs["hw:cpu_sockets"] = "1"),
    ],
    /with hw:cpu_sockets=1, got none/,
  ],
  [
    "a quota without a port",
    (_, __, { projects }) =>
      (projects[0]!.quotas = { compute: {}, volume: {}, network: { port: 0 } }),
    /needs 1 of its quota port, and 0 are free\. Fix: set quotas\.network\.port/,
  ],
  [
    "a floating IP without a router",
    ({ ports }) => (ports[0]!.floatingIps = [{ network: "external", address: "203.0.113.9" }]),
    /203\.0\.113\.9 needs a router from lan to external/,
  ],
] satisfies [string, (server: Server, cloud: Cloud, plan: Plan) => unknown, RegExp][])
  test.serial(`${what} is refused before any change`, async (t) => {
    const { plan, server, world } = await start(t);
    change(server, world.cloud, plan);
    await t.throwsAsync(world.run(plan), { message });
    t.deepEqual(world.cloud.changes, []);
  });

const KERNEL = "[    0.000000] Linux version 6.12.0\r\n";
const SILENT = { console: "", uptime: 300, written: 0, sent: 0 };

for (const [what, moments, message] of [
  [
    "a kernel's panic",
    [{ console: `${KERNEL}Kernel panic - not syncing: VFS\r\n` }],
    /shows "Kernel panic - not syncing: VFS"/,
  ],
  [
    "UEFI without a loader",
    [{ console: "[2J[01;01HBdsDxe: No bootable option or device was found.\r\n" }],
    /shows "BdsDxe: No bootable/,
  ],
  [
    "a missing disk, after writes and packets,",
    [{ console: KERNEL }, { console: `${KERNEL}You are in emergency mode.`, uptime: 110 }],
    /shows "You are in emergency mode\."/,
  ],
  ["a BIOS without a loader", [{ ...SILENT, read: 512 }], /it has read only 1 KiB from its disks/],
] satisfies [string, Partial<Moment>[], RegExp][])
  test.serial(`${what} is no import, until it is repaired`, async (t) => {
    const { plan, world } = await start(t);
    world.cloud.boot = moments.map((each) => ({ ...BOOTED, ...each }));
    await t.throwsAsync(world.run(plan), { message });
    t.deepEqual(report(world), []);
    world.cloud.boot = [
      { ...BOOTED, console: `${world.cloud.boot.at(-1)!.console}\n${BOOTED.console}` },
    ];
    await world.run(plan);
    t.regex(report(world)[0]!, /^web: imported as/);
  });

for (const [what, moment, line] of [
  ["works", { console: "" }, "web: checked: it writes to its disks and sends packets"],
  [
    "only reads",
    SILENT,
    "web: not checked: that it boots, because its serial console and its counters don't tell",
  ],
] satisfies [string, Partial<Moment>, string][])
  test.serial(`the report says what it knows of a silent server that ${what}`, async (t) => {
    const { plan, world } = await start(t);
    world.cloud.boot = [{ ...BOOTED, ...moment }];
    await world.run(plan);
    t.true(report(world).includes(line));
  });

for (const [what, change, message] of [
  [
    "disks in another order",
    (cloud) => (cloud.one("attachments", { device: "/dev/vdb" }).device = "/dev/vdd"),
    /expected as \/dev\/vd\* the disks 1, 2, 3, got 1, 3, 2/,
  ],
  [
    "another MAC address",
    (cloud) => (cloud.one("ports", {}).mac_address = "x"),
    /the MAC address of port 1/,
  ],
  [
    "another address",
    (cloud) => (cloud.one("ports", {}).fixed_ips = []),
    /the addresses of port 1 192\.0\.2\.10, got none/,
  ],
  ["a missing card", (cloud) => (cloud.one("servers", {}).cards = []), /expected the cards 52:54/],
  [
    "other firmware",
    (cloud) =>
      ((cloud.one("volumes", { name: "web-0" }).volume_image_metadata as Json).hw_firmware_type =
        "uefi"),
    /expected hw_firmware_type bios, got uefi/,
  ],
] satisfies [string, (cloud: Cloud) => unknown, RegExp][])
  test.serial(`a server with ${what} is no import`, async (t) => {
    const { plan, server, world } = await start(t);
    Object.assign(server.ports[0]!, { mac: "52:54:00:00:00:01", addresses: ["192.0.2.10"] });
    world.cloud.losesAnswer = (request) => {
      if (request.startsWith("POST /compute/servers ")) change(world.cloud);
      return false;
    };
    await t.throwsAsync(world.run(plan), { message });
    t.deepEqual(report(world), []);
  });

test.serial(
  "a server that was off finishes its first boot, and gets time to shut down",
  async (t) => {
    const { plan, server, world } = await start(t);
    server.running = false;
    const busy = { ...BOOTED, console: "" };
    world.cloud.boot = [
      busy,
      busy,
      { ...busy, uptime: 90, written: 50 * MIB },
      { ...busy, uptime: 160, written: 50 * MIB },
    ];
    world.cloud.losesAnswer = (request) => {
      if (request.startsWith("POST /compute/servers "))
        world.cloud.one("servers", {}).stopSeconds = 600;
      return false;
    };
    await world.run(plan);
    const { looks, status } = world.cloud.one("servers", {});
    t.is(status, "SHUTOFF");
    t.true(Number(looks) >= world.cloud.boot.length);
    t.notRegex(report(world).join(), /cut its power|still busy/);
  },
);

test.serial("a server that powers itself off is no import", async (t) => {
  const { plan, world } = await start(t);
  world.onSay = (line) => {
    if (line.endsWith("waiting for its system to start"))
      world.cloud.one("servers", {}).status = "SHUTOFF";
  };
  await t.throwsAsync(world.run(plan), { message: /^web: it doesn't boot: it has stopped/ });
  await t.throwsAsync(world.run(plan), {
    message: /^web: expected the new server ACTIVE, got SHUTOFF/,
  });
});

test.serial("the report names a new server that ignores the power button", async (t) => {
  const { plan, server, world } = await start(t);
  server.running = false;
  world.cloud.losesAnswer = (request) => {
    if (request.startsWith("POST /compute/servers "))
      world.cloud.one("servers", {}).stopSeconds = Infinity;
    return false;
  };
  await world.run(plan);
  t.regex(report(world).join(), /not checked: its file systems: .* Nova cut its power/);
});

test("cloud-init skips the accounts of a system that it has set up before", (t) => {
  /** The modules that count as done after the hook. */
  function skipped(server: Partial<Server>, before: readonly string[]): string[] {
    const at = scratch(t);
    for (const folder of ["old/sem", "new/boothooks"])
      fs.mkdirSync(at(folder), { recursive: true });
    for (const name of before) fs.writeFileSync(at(`old/sem/config_${name}`), "");
    const script = Buffer.from(userDataOf(server as Server)!, "base64").toString();
    fs.writeFileSync(at("new/boothooks/part-001"), script.replace("#cloud-boothook\n", ""), {
      mode: 0o700,
    });
    // It runs at each boot.
    for (let i = 0; i < 2; i++) execFileSync(at("new/boothooks/part-001"));
    return fs.readdirSync(at("new/sem")).map((name) => name.replace("config_", ""));
  }
  const all = ["mounts", "set_passwords", "ssh", "users_groups"];
  t.deepEqual(skipped({}, all), all.slice(1));
  t.deepEqual(skipped({ publicKey: "k", keyInstalled: true }, all), all.slice(1));
  t.deepEqual(skipped({ publicKey: "k" }, all), ["set_passwords", "users_groups"]);
  t.deepEqual(skipped({ publicKey: "k" }, []), []);
  t.is(userDataOf({ system: "windows" } as Server), undefined);
});
