import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { gzipSync } from "node:zlib";
import test from "ava";
import { readPlan } from "../../cli/import/plan";
import { describe } from "../../cli/import/sources";
import { converted, qemuImg, rawDisk, scratch, World } from "./support/world";
import { temporaryFolder } from "../unit/support/runner";

// What `import plan` reads and refuses, and the plan's own file.

type At = (name: string) => string;

const fixture = (name: string): string =>
  fs.readFileSync(path.join(__dirname, "../fixtures/import", name), "utf8");

function written(file: string, content: Buffer | string): string {
  fs.writeFileSync(file, content);
  return file;
}

/** @param flags Of tar. */
function ova(at: At, edit = (text: string): string => text, ...flags: readonly string[]): string {
  const disks = ["system", "data"].map((name) => {
    const disk = converted(
      rawDisk(at(`${name}.raw`), 8),
      at(`${name}.vmdk`),
      "vmdk",
      "subformat=streamOptimized",
    );
    return `SHA256(${name}.vmdk)= ${createHash("sha256").update(fs.readFileSync(disk)).digest("hex")}\n`;
  });
  fs.writeFileSync(at("shop.mf"), edit(disks.join("")));
  fs.writeFileSync(at("shop.ovf"), edit(fixture("shop.ovf")));
  execFileSync(
    "tar",
    ["-cf", "shop.ova", ...flags, "shop.ovf", "shop.mf", "data.vmdk", "system.vmdk"],
    { cwd: at(""), stdio: "ignore" },
  );
  return at("shop.ova");
}

const descriptor = (extent: string): string =>
  `# Disk DescriptorFile\nversion=1\nCID=1\nparentCID=ffffffff\ncreateType="monolithicFlat"\n${extent}\n`;

/** A sparse VMDK without a capacity, whose descriptor QEMU would follow. */
function hollow(at: At, name: string): string {
  const bytes = fs.readFileSync(converted(rawDisk(at("raw"), 1), at(name), "vmdk"));
  return written(at(name), bytes.fill(0, 12, 20));
}

for (const [what, make, message] of [
  [
    "a backing file",
    (at) => (
      qemuImg("create", "-f", "qcow2", "-F", "raw", "-b", rawDisk(at("base"), 1), at("a.qcow2")),
      at("a.qcow2")
    ),
    /a\.qcow2: it names a backing file\. Fix: merge/,
  ],
  [
    "a data file",
    (at) => (
      qemuImg("create", "-f", "qcow2", "-o", `data_file=${at("data")}`, at("a.img"), "1M"),
      at("a.img")
    ),
    /it names a data file/,
  ],
  [
    "an extent elsewhere",
    (at) => written(at("a.vmdk"), descriptor(`RW 2048 FLAT "${rawDisk(at("b-flat.vmdk"), 1)}" 0`)),
    /names another file than its own extents/,
  ],
  [
    "an extent that is any file beside it",
    (at) => (rawDisk(at("notes"), 1), written(at("a.vmdk"), descriptor('RW 2048 FLAT "notes" 0'))),
    /names another file/,
  ],
  [
    "an extent that is a link",
    (at) => (
      fs.symlinkSync(rawDisk(at("notes"), 1), at("a-flat.vmdk")),
      written(at("a.vmdk"), descriptor('RW 2048 FLAT "a-flat.vmdk" 0'))
    ),
    /names another file/,
  ],
  ["a VMDK that is only a descriptor inside", (at) => hollow(at, "a.vmdk"), /it names other files/],
  [
    "such an extent",
    (at) => (
      hollow(at, "a-s001.vmdk"),
      written(at("a.vmdk"), descriptor('RW 2048 SPARSE "a-s001.vmdk"'))
    ),
    /a-s001\.vmdk: it names other files/,
  ],
  [
    "a VMDK's parent",
    (at) => (
      qemuImg(
        "create",
        "-f",
        "vmdk",
        "-F",
        "vmdk",
        "-b",
        converted(rawDisk(at("raw"), 1), at("b.vmdk"), "vmdk"),
        at("a.vmdk"),
      ),
      at("a.vmdk")
    ),
    /it names a parent disk/,
  ],
  [
    "a compressed disk",
    (at) => written(at("a.img"), gzipSync(Buffer.alloc(4096))),
    /got a compressed file/,
  ],
  [
    "a VDI disk",
    (at) => converted(rawDisk(at("raw"), 1), at("a.vdi"), "vdi"),
    /got a VHD, VDI or QED disk/,
  ],
  ["a qcow2 without its header", (at) => rawDisk(at("a.qcow2"), 1), /without its format's header/],
  ["a text", (at) => written(at("a.vmx"), 'config.version = "8"\n'.repeat(9)), /got text/],
  ["an empty file", (at) => written(at("a.img"), ""), /it is empty/],
  ["a folder", (at) => at(""), /expected a file or a block device/],
  ["a missing file", (at) => at("a.img"), /there is no file/],
  [
    "an archive with a path above it",
    (at) => ova(at, undefined, "-P", "--transform=s,^data,../data,"),
    /'\.\.\/data\.vmdk' is a link or a path outside the archive/,
  ],
  [
    "an archive with an absolute path",
    (at) => ova(at, undefined, "-P", "--transform=s,^data,/data,"),
    /outside the archive/,
  ],
  [
    "an archive with a link",
    (at) => (fs.symlinkSync("elsewhere", at("link")), ova(at, undefined, "link")),
    /'link' is a link/,
  ],
  [
    "an OVF that names a file elsewhere",
    (at) => (ova(at, (text) => text.replace('href="data', `href="${at("data")}`)), at("shop.ovf")),
    /which is not a part of it/,
  ],
  [
    "an OVF with a DOCTYPE",
    (at) => ova(at, (text) => text.replace("<Envelope", "<!DOCTYPE a []><Envelope")),
    /has a DOCTYPE/,
  ],
  [
    "an OVF in an unknown encoding",
    (at) => written(at("a.ovf"), '<?xml version="1.0" encoding="ANSI"?><Envelope/>'),
    /^(?!.*Traceback).*its description has an unknown encoding: ANSI\. Fix: save it as UTF-8/s,
  ],
  [
    "a Proxmox file that isn't UTF-8",
    (at) => written(at("1.conf"), Buffer.from("name: größe\n", "latin1")),
    /1\.conf: expected text in UTF-8/,
  ],
  [
    "half an archive",
    (at) => (fs.truncateSync(ova(at), 3_000_000), at("shop.ova")),
    /expected a whole tar archive/,
  ],
  [
    "a container of Proxmox",
    (at) => written(at("1.conf"), "rootfs: local:subvol-1-disk-0\n"),
    /got a container/,
  ],
  [
    "a Proxmox VM without its disk",
    (at) => written(at("100.conf"), fixture("100.conf")),
    /100\.conf:\d+: expected the disk local-lvm:vm-100-disk-1 .* Fix: copy it to .*local-lvm\/vm-100-disk-1\.qcow2/,
  ],
  [
    "a password in vSphere's address",
    () => "vsphere://me:secret@127.0.0.1",
    /^expected vsphere:\/\/USER@HOST, without a password/,
  ],
] satisfies [string, (at: At) => string, RegExp][])
  test.serial(`plan refuses ${what}`, async (t) => {
    await t.throwsAsync(describe([make(scratch(t))], {}), { message });
  });

test.serial("an OVA's disks are read in place, in the order of its hardware", async (t) => {
  const world = await World.start(t);
  const plan = await world.plan([ova(world.at)], { network: "lan" });
  const server = plan.projects[0]!.servers[0]!;
  t.like(server, {
    name: "shop",
    flavor: "imported-4c-3g",
    firmware: "uefi",
    convert: true,
    adjust: true,
    ports: [{ network: "lan", mac: "00:50:56:aa:bb:cc" }],
  });
  Object.assign(server, { convert: false, adjust: false });
  await world.run(plan);
  t.true(world.cloud.holds("shop-0", world.at("system.raw")));
  t.true(world.cloud.holds("shop-1", world.at("data.raw")));
  t.like((await world.plan([world.at("shop.ovf")])).projects[0]!.servers[0], {
    disks: [{ from: { file: world.at("system.vmdk") } }],
    ports: [{ network: "VM Network" }],
  });
});

test.serial("a disk that differs from the OVA's manifest is refused", async (t) => {
  const world = await World.start(t);
  const plan = await world.plan(
    [ova(world.at, (text) => text.replace(/(data.vmdk\)= )\w+/, "$100"))],
    { network: "lan" },
  );
  Object.assign(plan.projects[0]!.servers[0]!, { convert: false, adjust: false });
  await t.throwsAsync(world.run(plan), { message: /shop-1 differs from its checksum/ });
  t.deepEqual(world.cloud.changes, []);
});

test.serial("a Proxmox VM has its present hardware, and its boot disk first", async (t) => {
  const world = await World.start(t);
  const { at } = world;
  // What its VM wrote to a raw disk decides nothing.
  converted(rawDisk(at("raw"), 1), at("vm-100-disk-1"), "qcow2");
  converted(rawDisk(at("raw"), 1025, []), at("vm-100-disk-2.qcow2"), "qcow2");
  const planned = async (text: string) =>
    (await world.plan([written(at("100.conf"), text)])).projects[0]!.servers[0]!;
  const server = await planned(fixture("100.conf"));
  t.like(server, {
    name: "wiki",
    flavor: "imported-4c-4g",
    firmware: "uefi",
    convert: false,
    adjust: true,
    disks: [
      {
        sizeGiB: 1,
        from: { format: "raw" },
        properties: { hw_disk_bus: "scsi", hw_machine_type: "q35" },
      },
      { sizeGiB: 2, from: { format: "qcow2" } },
    ],
    ports: [
      { network: "vmbr0.20", mac: "bc:24:11:00:00:01", addresses: ["192.0.2.10"] },
      { network: "vmbr1" },
    ],
  });
  t.deepEqual([server.disks.length, server.blockers], [2, []]);
  t.deepEqual(await planned(`\ufeff${fixture("100.conf").replaceAll("\n", "\r\n")}`), server);
  const windows = await planned(
    `tpmstate0: local:x\n${fixture("100.conf").replace("l26", "win11")}`,
  );
  t.like(windows, {
    convert: true,
    adjust: false,
    blockers: ["it has a TPM, whose keys can't move. Fix: decrypt its disks, and remove tpmstate0"],
  });
});

for (const [from, to, message] of [
  [
    "flavor:",
    "flavour:",
    /plan\.yaml:7: projects\[0\]\.servers\[0\]\.flavour: there is no such key\. Fix/,
  ],
  [
    "192.0.2.10",
    "192.0.2.10/24",
    /plan\.yaml:\d+: .*ports\[0\]\.addresses\[0\]: expected an IP address/,
  ],
  ["name: web", "name: 010", /name: expected text\. Put a number in quotes/],
  ["id: web-1", "id: web-0", /disks\[1\]\.id: web-0 is there twice/],
  ["id: web-1", "id: ../x", /expected letters, digits/],
  [
    "{ file: data.raw, format: raw }",
    "{ kind: volume, id: a }",
    /expected a disk of the source files, got one of openstack/,
  ],
  ["    servers:", "\tservers:", /plan\.yaml:4: invalid YAML/],
] as const)
  test.serial(`a plan with ${to} gets its line in the error`, (t) => {
    t.throws(
      () => readPlan(written(scratch(t)("plan.yaml"), fixture("plan.yaml").replace(from, to))),
      { message },
    );
  });

test("a plan can share its ports among many servers, but can't nest aliases", (t) => {
  const file = path.join(temporaryFolder(t), "plan.yaml");
  const server = (i: number): string =>
    `{name: s${i}, id: s${i}, flavor: f, firmware: bios, ports: ${i ? "*p" : "&p [{network: lan, addresses: []}]"}, disks: [{id: d${i}, name: d, sizeGiB: 1, from: {file: x${i}, format: raw}}]}`;
  const plan = `source: {kind: files}\nprojects: [{name: shop, servers: [${[...Array(300).keys()].map(server).join()}]}]\n`;
  t.like(readPlan(written(file, plan)).projects[0]!.servers[299], { ports: [{ network: "lan" }] });
  const bomb = [...Array(9).keys()].map((i) => `a${i + 1}: &a${i + 1} [${`*a${i},`.repeat(9)}]`);
  t.throws(() => readPlan(written(file, `${plan}a0: &a0 1\n${bomb.join("\n")}`)), {
    message: /plan\.yaml:10: this expands to more than 2000000 values/,
  });
});
