import { spawn } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import test from "ava";
import { type From, type Plan, readPlan, writePlan } from "../../cli/import/plan";
import { converted, MIB, rawDisk, scratch, World } from "./support/world";

// Disk files become volumes and a server.

for (const [file, format, ...options] of [
  ["web.qcow2", "qcow2"],
  ["web.img", "raw"],
  ["web 3.vmdk", "vmdk", "subformat=streamOptimized"],
  ["web.vhdx", "vhdx"],
  ["web.vmdk", "vmdk", "subformat=monolithicFlat"],
  ["web 2.vmdk", "vmdk", "subformat=twoGbMaxExtentSparse"],
] as const)
  test.serial(
    `${file} becomes a volume with the same bytes, without its empty blocks`,
    async (t) => {
      const world = await World.start(t);
      const raw = rawDisk(world.at("original"), 600, [0, 255, 256, 599]);
      const plan = await world.plan([converted(raw, world.at(file), format, ...options)]);
      const server = plan.projects[0]!.servers[0]!;
      t.is(server.convert, format.startsWith("v"));
      server.convert = false;
      await world.run(plan);
      t.true(world.cloud.holds(`${server.name}-0`, raw));
      t.true(fs.statSync(world.cloud.volume(`${server.name}-0`)).blocks * 512 < 5 * MIB);
      t.like(world.cloud.one("servers", { name: server.name }), {
        status: "ACTIVE",
        networks: "none",
      });
    },
  );

async function twoDisks(world: World): Promise<{ plan: Plan; raws: string[] }> {
  const raws = [rawDisk(world.at("web.raw"), 8), rawDisk(world.at("data.raw"), 8)];
  const plan = await world.plan(raws, { network: "lan", project: ["shop"] });
  Object.assign(plan.projects[0]!.servers[0]!.ports[0]!, {
    mac: "52:54:00:00:00:01",
    addresses: ["192.0.2.10"],
  });
  return { plan, raws };
}

test.serial(
  "a server gets its project, flavor, firmware and address, and a second run changes nothing",
  async (t) => {
    const world = await World.start(t);
    const [{ plan, raws }, { cloud }] = [await twoDisks(world), world];
    plan.projects[0]!.servers[0]!.firmware = "uefi";
    await world.run(plan, { approves: false });
    t.deepEqual(cloud.changes, []);
    t.deepEqual(world.said, [
      "shop (a new project): 1 server (web), 0 other volumes and 0 images to import, with 2 GiB of disks",
      "web: outage: about 2 minutes, for up to 2 GiB to copy at 100 MB/s and a restart",
    ]);

    await world.run(plan);
    const server = cloud.one("servers", { project_id: cloud.one("projects", { name: "shop" }).id });
    t.like(server.flavor, { vcpus: 2, ram: 2048 });
    t.like(cloud.one("ports", { device_id: server.id }), {
      mac_address: "52:54:00:00:00:01",
      fixed_ips: [{ ip_address: "192.0.2.10" }],
      security_groups: [cloud.one("security-groups", { name: "imported" }).id],
    });
    t.deepEqual(cloud.one("volumes", { name: "web-0" }).volume_image_metadata, {
      hw_disk_bus: "virtio",
      hw_firmware_type: "uefi",
      hw_machine_type: "q35",
      hw_qemu_guest_agent: "yes",
    });
    t.true(cloud.holds("web-1", raws[1]!));
    t.deepEqual(world.said.filter((line) => /^web-1: (not )?checked/.test(line)).slice(0, 2), [
      "web-1: checked: its volume has the checksums of the file's data (2.0 MiB)",
      "web-1: not checked: whether its file is complete and intact, because the plan has no checksum for it",
    ]);

    cloud.changes.length = 0;
    for (const raw of raws) fs.rmSync(raw);
    await world.run(plan);
    t.deepEqual(cloud.changes, []);
  },
);

for (const [type, throughGlance] of [
  ["nfs", false],
  ["encrypted", false],
  ["ceph", true],
] as const)
  test.serial(
    `a volume of the type ${type} goes through Glance${throughGlance ? " on request" : ""}, and no image stays`,
    async (t) => {
      const world = await World.start(t);
      const raw = rawDisk(world.at("web.raw"), 64);
      const plan = await world.plan([raw]);
      plan.projects[0]!.servers[0]!.disks[0]!.type = type;
      await world.run(plan, { throughGlance });
      t.true(world.said.includes("web-0: uploading"));
      t.regex(world.said.join("\n"), /^web-0: not checked: Cinder's copy of that image/m);
      t.true(world.cloud.holds("web-0", raw));
      t.deepEqual([world.cloud.all("images"), fs.readdirSync(world.at("work"))], [[], []]);
    },
  );

/** Kills an import of web.qcow2 before its last piece. */
async function killed(world: World): Promise<{ plan: Plan; raw: string }> {
  const raw = rawDisk(world.at("original"), 1024, [0, 255, 256, 700, 1023]);
  const plan = await world.plan([converted(raw, world.at("web.qcow2"), "qcow2")]);
  await world.killedAt(1000 * MIB);
  return { plan, raw };
}

test.serial("a killed import keeps what it has copied", async (t) => {
  const world = await World.start(t);
  const { plan, raw } = await killed(world);
  t.false(world.cloud.all("servers").length > 0);
  await world.run(plan);
  t.regex(world.said.join("\n"), /^web-0: kept \d\.0 MiB of an earlier copy$/m);
  t.is(world.cloud.all("volumes").length, 1);
  t.true(world.cloud.holds("web-0", raw));
});

test.serial("a volume with other bytes than were sent gets no server", async (t) => {
  const world = await World.start(t);
  const plan = await world.plan([rawDisk(world.at("web.raw"), 8)]);
  world.fault("corrupt", 7 * MIB);
  await t.throwsAsync(world.run(plan), {
    message: /^the copy of web-0 failed: the copy differs from its source/,
  });
  t.deepEqual(world.cloud.all("servers"), []);
});

test.serial("an image that Glance has stored wrongly gets no volume", async (t) => {
  const world = await World.start(t);
  const plan = await world.plan([rawDisk(world.at("web.raw"), 8)]);
  world.cloud.losesAnswer = (request) => {
    if (request.includes("/file")) world.cloud.one("images", {}).os_hash_value = "0";
    return false;
  };
  await t.throwsAsync(world.run(plan, { throughGlance: true }), {
    message: /Glance's image doesn't have its checksum/,
  });
  t.deepEqual([world.cloud.all("volumes"), world.cloud.all("images")], [[], []]);
});

test.serial("a file that changes during its copy gets no server", async (t) => {
  const world = await World.start(t);
  const plan = await world.plan([rawDisk(world.at("web.raw"), 8)]);
  world.cloud.losesAnswer = (request) => {
    if (request.startsWith("POST /volume/volumes ")) rawDisk(world.at("web.raw"), 8);
    return false;
  };
  await t.throwsAsync(world.run(plan), { message: /^web-0 has changed during its copy/ });
});

for (const throughGlance of [false, true])
  test.serial(
    `a blank disk becomes an empty volume${throughGlance ? " without an image" : ""}`,
    async (t) => {
      const world = await World.start(t);
      const { plan } = await twoDisks(world);
      plan.projects[0]!.servers[0]!.disks[1]!.from = { blank: true };
      await world.run(plan, { throughGlance });
      t.true(world.cloud.holds("web-1", rawDisk(world.at("empty"), 1, [])));
      t.deepEqual(
        world.said.filter((line) => line.startsWith("web-1")),
        ["web-1: checked: it is blank, as planned"],
      );
    },
  );

test("two disks of a plan never come from the same data", (t) => {
  const at = scratch(t);
  const raw = rawDisk(at("a.raw"), 4);
  fs.symlinkSync(raw, at("symbolic"));
  fs.linkSync(raw, at("hard"));
  fs.copyFileSync(converted(raw, at("b.vmdk"), "vmdk", "subformat=monolithicFlat"), at("c.vmdk"));
  const read = (source: Plan["source"], ...places: readonly From[]) => {
    const projects = places.map((from, i) => ({
      name: `p${i}`,
      volumes: [{ id: `d${i}`, name: "", sizeGiB: 1, from }],
    }));
    writePlan(at("plan.yaml"), { source, projects });
    return () => readPlan(at("plan.yaml"));
  };
  const file = (name: string, more = {}): From => ({
    file: name,
    format: name.endsWith("vmdk") ? "vmdk" : "raw",
    ...more,
  });
  const part = (offset: number): From => file("a.raw", { offset, bytes: 1024 });
  const files = { kind: "files" } as const;
  for (const attempt of [
    () => read(files, file("a.raw"), file("./a.raw")),
    () => read(files, file("a.raw"), file("symbolic")),
    () => read(files, file("a.raw"), file("hard")),
    () => read(files, file("b.vmdk"), file("c.vmdk")),
    () => read(files, file("b.vmdk"), file("b-flat.vmdk", { format: "raw" })),
    () => read(files, part(0), part(512)),
    () =>
      read(
        { kind: "openstack", cloud: "c", file: "f" },
        { kind: "volume", id: "ab" },
        { kind: "volume", id: "AB" },
      ),
    () =>
      read(
        { kind: "proxmox", host: "h", user: "u" },
        { vm: "1", volume: "s:d" },
        { vm: "2", volume: "s:d" },
      ),
  ])
    t.throws(attempt(), {
      message: /projects\[1\]\.volumes\[0\]\.from: the disks d0 and d1 come from the same data/,
    });
  t.notThrows(read(files, part(0), part(1024), { blank: true }, { blank: true }));
});

test.serial("it keeps nothing of a disk that has changed meanwhile", async (t) => {
  const world = await World.start(t);
  const { plan, raw } = await killed(world);
  converted(rawDisk(raw, 1024, [1, 800]), world.at("web.qcow2"), "qcow2");
  await world.run(plan);
  t.is(world.cloud.all("volumes").length, 1);
  t.true(world.cloud.holds("web-0", raw));
});

test.serial(
  "a failed boot costs no second copy, and a finished volume is never replaced",
  async (t) => {
    const world = await World.start(t);
    const { plan, raws } = await twoDisks(world);
    plan.projects[0]!.servers[0]!.disks[0]!.deleteWithServer = true;
    world.cloud.add("faults", { message: "No valid host was found." });
    await t.throwsAsync(world.run(plan), {
      message: /^web is in error: No valid host was found\. Fix/,
    });
    world.said.length = 0;
    await world.run(plan);
    t.notRegex(world.said.join(), /copying/);
    const server = world.cloud.one("servers", { status: "ACTIVE" });
    t.deepEqual(
      world.cloud
        .all("attachments", { server: server.id })
        .map((each) => each.delete_on_termination),
      [true, false],
    );

    await world.cloud.admin.remove("compute", `/servers/${server.id}`);
    rawDisk(raws[1]!, 8);
    await t.throwsAsync(world.run(plan), {
      message:
        /^web-1: its source has changed since the volume was copied\. Fix: delete the volume/,
    });
  },
);

test.serial("a host that can't open the volume is named, with Ceph's reason", async (t) => {
  const world = await World.start(t);
  Object.assign(world.ceph, { pools: { ceph: "missing" } });
  await t.throwsAsync(world.run(await world.plan([rawDisk(world.at("web.raw"), 8)])), {
    message:
      /^the copy of web-0 failed: cmp1: .*error opening pool 'missing'\)\. Fix: run the command again, or add --through-glance$/,
  });
});

type Server = Plan["projects"][number]["servers"][number];

for (const [what, change, message] of [
  [
    "a disk larger than the quota",
    ({ disks }) => (disks[1]!.sizeGiB = 1000),
    /^shop: the import needs 1001 of its quota gigabytes, and 1000 are free\. Fix: set quotas\.volume\.gigabytes/,
  ],
  [
    "a disk larger than its volume",
    ({ disks }, { at }) => {
      delete disks[0]!.sourceBytes;
      rawDisk(at("web.raw"), 1025, []);
    },
    /^web-0: expected at most 1 GiB.*Fix: set its sizeGiB to 2$/,
  ],
  [
    "a disk of another size than its source describes",
    ({ disks }) => (disks[1]!.sourceBytes = 9 * MIB),
    /^web-1: expected 9437184 bytes as its source describes it, got 8388608 in .*data\.raw\. Fix/,
  ],
  ["an unknown flavor", (server) => (server.flavor = "huge"), /^web: there is no flavor huge/],
  [
    "a flavor of another size",
    ({ flavor: name }, { cloud }) => cloud.add("flavors", { name, vcpus: 1, ram: 64 }),
    /with 2 CPUs and 2048 MiB, got 1 and 64/,
  ],
  [
    "an unknown network",
    ({ ports }) => (ports[0]!.network = "vmbr0"),
    /^web: the project shop has no network vmbr0/,
  ],
  [
    "a network that isn't shared",
    ({ ports }) => (ports[0]!.network = "external"),
    /has no network external/,
  ],
  [
    "an address of another subnet",
    ({ ports }) => (ports[0]!.addresses = ["10.0.0.1"]),
    /expected an address in 192\.0\.2\.0\/24 of lan, got 10\.0\.0\.1/,
  ],
  [
    "an address in use",
    (_, { cloud }) =>
      cloud.add("ports", {
        network_id: cloud.one("networks", { name: "lan" }).id,
        fixed_ips: [{ ip_address: "192.0.2.10" }],
      }),
    /another port on lan has 192\.0\.2\.10/,
  ],
  [
    "a floating IP of another range",
    ({ ports }) => (ports[0]!.floatingIps = [{ network: "external", address: "198.51.100.1" }]),
    /198\.51\.100\.1 is outside of external/,
  ],
  [
    "an unknown security group",
    ({ ports }) => (ports[0]!.securityGroups = ["www"]),
    /there is no security group www/,
  ],
  [
    "an unknown volume type",
    ({ disks }) => (disks[0]!.type = "cehp"),
    /no volume type cehp\. Fix: did you mean ceph/,
  ],
  ["an unknown zone", (server) => (server.zone = "east"), /no zone east\. Fix: choose from nova/],
  [
    "a blocker",
    (server) => (server.blockers = ["it has a TPM. Fix: remove it"]),
    /^web is blocked: it has a TPM/,
  ],
] satisfies [string, (server: Server, world: World) => unknown, RegExp][])
  test.serial(`${what} is refused before any change`, async (t) => {
    const world = await World.start(t);
    const { plan } = await twoDisks(world);
    change(plan.projects[0]!.servers[0]!, world);
    await t.throwsAsync(world.run(plan), { message });
    t.deepEqual(world.cloud.changes, []);
  });

test.serial("an existing project's quota counts what it uses", async (t) => {
  const world = await World.start(t);
  world.cloud.add("volumes", { project_id: "admin", size: 1000, metadata: {} });
  await t.throwsAsync(world.run(await world.plan([rawDisk(world.at("web.raw"), 8)])), {
    message: /and 0 are free\. Fix: openstack quota set --gigabytes 1001 admin$/,
  });
});

test.serial("a raw disk that a VM writes to is refused", async (t) => {
  const world = await World.start(t);
  const raw = rawDisk(world.at("web.raw"), 8);
  const vm = spawn("qemu-io", ["-f", "raw", raw]);
  t.teardown(() => vm.kill());
  await once(vm.stdout, "data");
  await t.throwsAsync(world.run(await world.plan([raw])), {
    message: /web\.raw: a running VM uses it\. Fix: shut the VM down$/,
  });
});
