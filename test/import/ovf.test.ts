import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { describe } from "../../cli/import/sources";
import { systemOf } from "../../cli/import/sources/rules/systems";
import { emptyDisk, type Planned, planned, said } from "./support/planned";
import { scratch } from "./support/world";

// OVF descriptors of several makers: nothing in them is dropped without a word.

const item = (type: number, fields: Record<string, number | string>, more = ""): string =>
  `<Item>${Object.entries({ ResourceType: type, ...fields })
    .map(([name, value]) => `<${name}>${value}</${name}>`)
    .join("")}${more}</Item>`;
const config = (key: string, value: string, tag = "Config"): string =>
  `<vmw:${tag} vmw:key="${key}" vmw:value="${value}"/>`;
const device = (type: number, subtype: string, more = ""): string =>
  item(type, { ElementName: "it", ResourceSubType: subtype }, more);
const disk = (id: string, fields = {}): string =>
  item(17, { ElementName: id, HostResource: `ovf:/disk/${id}`, InstanceID: id, ...fields });

const PLAIN = {
  files: '<File ovf:id="a" ovf:href="a%201.img"/>',
  disks: '<Disk ovf:diskId="a" ovf:fileRef="a" ovf:capacity="8388608"/>',
  system: '<OperatingSystemSection ovf:id="96"/>',
  drives: disk("a"),
  cards: item(10, { Connection: "lan" }),
  /** After those devices. */
  hardware: "",
  /** After the system's sections. */
  sections: "",
};
type Parts = Partial<typeof PLAIN>;
const TWO = { files: `${PLAIN.files}<File ovf:id="b" ovf:href="b.img"/>` };

function textOf(parts: Parts): string {
  const { cards, disks, drives, files, hardware, sections, system } = { ...PLAIN, ...parts };
  return `<Envelope xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1" xmlns:vmw="http://www.vmware.com/schema/ovf">
    <References>${files}</References><DiskSection>${disks}</DiskSection>
    <VirtualSystem ovf:id="app">${system}<VirtualHardwareSection>
      ${item(3, { VirtualQuantity: 2 })}${item(4, { AllocationUnits: "byte * 2^30", VirtualQuantity: 1 })}${drives}${cards}${hardware}
    </VirtualHardwareSection>${sections}</VirtualSystem></Envelope>`;
}

async function plan(t: ExecutionContext, parts: Parts): Promise<Planned> {
  const at = scratch(t);
  emptyDisk(at("a 1.img"), 8);
  emptyDisk(at("b.img"), 16);
  return (await planned(at(""), { "vm.ovf": textOf(parts) }))[0]!;
}

const nutanix = (key: string, value: string): string =>
  `<NtnxConfig key="${key}" value="${value}"/>`;
const xen = (name: string, value: string): string =>
  `<VirtualSystemOtherConfigurationData Name="${name}"><Value>${value}</Value></VirtualSystemOtherConfigurationData>`;
const bootOrder = (type: string): Parts => ({
  sections: `<BootOrderSection instanceId="9" type="${type}"/><BootOrderSection instanceId="a" type="disk"/>`,
});

const box = (hardware: string): Parts => ({
  sections: `<Machine ovf:required="false"><Info/><Hardware>${hardware}</Hardware></Machine>`,
});

for (const [parts, expected] of [
  [
    { hardware: device(1, "vmware.vmci") + config("tools.afterResume", "true") },
    /^note: if it has/,
  ],
  [
    { hardware: device(1, "vmware.pci.passthrough-vmiop") },
    /^blocked: .*device of its host \(it\)/,
  ],
  [{ hardware: device(20, "vmware.nvdimm.device") }, /^blocked: it has persistent memory/],
  [{ hardware: device(34, "vmware.vtpm") }, /^blocked: it has a TPM/],
  [{ hardware: item(0, { Type: "hostdev", Device: "pci_0" }) }, /^blocked: .*\(hostdev\/pci_0\)/],
  [{ hardware: device(1, "acme.warp") }, /^blocked: it needs something .*\(it\)/],
  [
    { hardware: device(1, "acme.warp").replace("<Item", '<Item ovf:required="false"') },
    /^note: the import doesn't know it/,
  ],
  [
    { hardware: device(6, "lsilogic", config("sharedBus", "physicalSharing")) },
    /^blocked: it shares disks/,
  ],
  [{ hardware: device(6, "lsilogic", "<Warp/>") }, /^note: the import doesn't know it Warp/],
  [{ hardware: config("nestedHVEnabled", "true") }, /^note: it runs a hypervisor itself/],
  [{ hardware: config("warp", "9", "ExtraConfig") }, /^note: the import doesn't know warp/],
  [
    { hardware: config("guestinfo.userdata", "hunter2", "ExtraConfig") },
    /^note: it gets settings .*\(guestinfo\.userdata\)[^2]*$/,
  ],
  [{ sections: "<WarpSection/>" }, /^blocked: it needs something .*\(WarpSection\)/],
  [{ sections: '<WarpSection ovf:required="false"/>' }, /^note: .* know WarpSection/],
  [TWO, /^note: .*stays behind \(the file b\.img\)/],
  [{ disks: PLAIN.disks.replace("8388608", "16777216") }, /^blocked: a disk's size differs/],
  [{ disks: PLAIN.disks.replace("/>", ' ovf:parentRef="p"/>') }, /^blocked: .*depends on another/],
  [
    { files: "", disks: '<Disk ovf:diskId="a" ovf:capacity="9"/>' },
    /^blocked: its boot disk has no data/,
  ],
  [{ hardware: config("guestinfo.hostname", "a", "ExtraConfig") }, /^note: it gets settings/],
  [{ drives: disk("a") + disk("a") }, /^blocked: two disks come from one file/],
  [{ system: '<OperatingSystemSection vmw:osType="arm-ubuntu-64"/>' }, /^blocked: .*not an x86/],
  [
    { sections: `<NtnxVtpmSection>${nutanix("vtpmEnabled", "True")}</NtnxVtpmSection>` },
    /^blocked: it has a TPM/,
  ],
  [{ hardware: nutanix("warp", "9") }, /^note: the import doesn't know warp/],
  [{ hardware: xen("PV_bootloader", "pygrub") }, /^blocked: it boots a kernel from its host/],
  [{ hardware: xen("platform", "nx=true;warp=9;") }, /^note: .* know platform\.warp\./],
  [
    { hardware: config("firmware", "efi") + config("Firmware", "bios") },
    /^note: .* has firmware more than once/,
  ],
  [{ hardware: item(4, { VirtualQuantity: 64 }) }, /^note: .* has memory more than once/],
  [{ hardware: config("vhv.enable", "FALSE", "ExtraConfig") }, /^note: if it has/],
  [
    { hardware: config("usb.autoConnect.device0", "0x1:0x2", "ExtraConfig") },
    /^blocked: .*device of its host/,
  ],
  [
    { hardware: config("ethernet0.address", "00:50:56:00:00:01", "ExtraConfig") },
    /^note: .*move: ethernet0\.address/,
  ],
  [
    { cards: item(10, { Address: "00:50:56:00:01" }) },
    /^note: .*isn't valid \(.*: 00:50:56:00:01\)/,
  ],
  [{ cards: item(10, { Address: "{type=pci, slot=0x03}" }) }, /^note: if it has/],
  [bootOrder("net"), /^note: it tries the network/],
  [bootOrder("cdrom"), /^note: if it has/],
  [
    box(
      '<Boot><Order position="2" device="HardDisk"/><Order position="1" device="Network"/></Boot>',
    ),
    /^note: it tries the network/,
  ],
  [{ system: "" }, /^note: its source doesn't name its system/],
  [box('<TrustedPlatformModule type="v2_0"/>'), /^blocked: it has a TPM/],
  [box('<TrustedPlatformModule type="None"/><Warp/>'), /^note: .* know VirtualBox's Warp\./],
] satisfies [Parts, RegExp][])
  test.serial(`plan reports ${Object.values(parts).join("") || "no system"}`, async (t) => {
    t.regex(said(await plan(t, parts)), expected);
  });

test("a disk without a file is a blank volume, also if a property has its size", async (t) => {
  const server = await plan(t, {
    disks: `${PLAIN.disks}<Disk ovf:diskId="b" ovf:capacity="\${app.size}" ovf:capacityAllocationUnits="byte * 2^30"/>`,
    drives: disk("b") + disk("a"),
    sections:
      '<ProductSection ovf:class="app"><Property ovf:key="size" ovf:value="3"/></ProductSection>',
  });
  t.like(server.disks, [{ sourceBytes: 8 << 20 }, { from: { blank: true }, sizeGiB: 3 }]);
});

test("VMware's boot order, Secure Boot and Cloud Director's cards move", async (t) => {
  const card = (slot: number, name: string, more = ""): string =>
    item(
      10,
      { AddressOnParent: slot },
      `<Connection ipAddress="192.0.2.${slot}">${name}</Connection>${more}`,
    );
  const server = await plan(t, {
    ...TWO,
    disks: `${PLAIN.disks}<Disk ovf:diskId="b" ovf:fileRef="b" ovf:capacity="16777216"/>`,
    drives: disk("a") + disk("b"),
    cards: card(10, "back", "<AutomaticAllocation>false</AutomaticAllocation>") + card(9, "front"),
    hardware: config("firmware", "efi") + config("bootOptions.efiSecureBootEnabled", "true"),
    sections: `<vmw:BootOrderSection vmw:instanceId="b" vmw:type="disk"/>
      <GuestCustomizationSection><ComputerName>mq1</ComputerName></GuestCustomizationSection>`,
  });
  t.like(server, {
    hostname: "mq1",
    firmware: "uefi",
    secureBoot: true,
    disks: [{ sourceBytes: 16 << 20 }, { sourceBytes: 8 << 20 }],
    ports: [
      { network: "front", addresses: ["192.0.2.9"], enabled: true },
      { network: "back", addresses: ["192.0.2.10"], enabled: false },
    ],
  });
});

test("VirtualBox's own section has the cards", async (t) => {
  const { ports } = await plan(
    t,
    box(`<Network>
      <Adapter slot="2" enabled="true" cable="false" MACAddress="0800270000AB"><InternalNetwork name="dmz"/></Adapter>
      <Adapter slot="1" MACAddress="080027000002"/>
      <Adapter slot="0" enabled="true" MACAddress="080027000001"><DisabledModes><InternalNetwork name="x"/></DisabledModes><NAT/></Adapter>
    </Network>`),
  );
  t.deepEqual(
    ports.map(({ enabled, mac, network }) => [network, mac, enabled]),
    [
      ["lan", "08:00:27:00:00:01", true],
      ["dmz", "08:00:27:00:00:ab", false],
    ],
  );
});

test("oVirt's firmware, boot disk, buses and MAC addresses move", async (t) => {
  const rounded = 'ovf:capacity="1" ovf:capacityAllocationUnits="byte * 2^30"';
  const server = await plan(t, {
    ...TWO,
    disks: `<Disk ovf:diskId="a" ovf:fileRef="a" ${rounded} ovf:boot="false" ovf:disk-interface="VirtIO"/>
      <Disk ovf:diskId="other" ovf:fileRef="b" ${rounded} ovf:boot="true" ovf:disk-interface="VirtIO_SCSI"/>`,
    drives: disk("a") + disk("b"),
    cards: item(10, { Connection: "lan", MACAddress: "56:6f:00:00:00:01", Linked: "false" }),
    sections: "<BiosType>3</BiosType>",
  });
  t.like(server, {
    blockers: [],
    firmware: "uefi",
    secureBoot: true,
    convert: false,
    disks: [{ sourceBytes: 16 << 20, bus: "scsi" }, { bus: "virtio" }],
    ports: [{ mac: "56:6f:00:00:00:01", enabled: false }],
  });
});

test("Nutanix's firmware and processors move", async (t) => {
  const server = await plan(t, {
    hardware: nutanix("num_sockets", "2") + nutanix("num_vcpus_per_socket", "3"),
    sections: `<NtnxBootOrderSection>${nutanix("uefi_boot", "True")}${nutanix("secure_boot", "False")}</NtnxBootOrderSection>`,
  });
  t.like(server, { blockers: [], firmware: "uefi", secureBoot: false, flavor: "imported-6c-1g" });
});

test("XenServer's firmware and boot disk move", async (t) => {
  const server = await plan(t, {
    ...TWO,
    disks: `${PLAIN.disks}<Disk isBootable="true" ovf:diskId="b" ovf:fileRef="b"/>`,
    drives: disk("a") + disk("b"),
    hardware:
      xen("HVM_boot_params", "order=dc;firmware=uefi") + xen("platform", "secureboot=true;"),
  });
  t.like(server, {
    blockers: [],
    firmware: "uefi",
    secureBoot: true,
    disks: [{ sourceBytes: 16 << 20 }],
  });
});

test("other spellings of Secure Boot, a MAC address and an empty disk's size", async (t) => {
  const server = await plan(t, {
    drives: disk("a") + item(17, { AllocationUnits: "byte*1024*1024", VirtualQuantity: 2048 }),
    cards: item(10, { Address: "0:50:56:a:b:c" }),
    hardware: config("firmware", "efi") + config("uefi.secureBoot.enabled", "true"),
  });
  t.like(server, {
    secureBoot: true,
    disks: [{ sizeGiB: 1 }, { from: { blank: true }, sizeGiB: 2 }],
    ports: [{ mac: "00:50:56:0a:0b:0c" }],
  });
});

test("a descriptor's bytes decide its encoding", async (t) => {
  const at = scratch(t);
  emptyDisk(at("a 1.img"), 8);
  const text = (encoding: string, name = "日本"): string =>
    `<?xml version="1.0" encoding="${encoding}"?>\r\n${textOf({ sections: `<Name>${name}</Name>` })}`;
  for (const bytes of [
    Buffer.from(text("utf-16")),
    Buffer.from(`\n${text("UTF-8")}`),
    Buffer.from(`\ufeff${text("UTF-8")}`, "utf16le"),
    Buffer.from(text("Shift_JIS", "\x93\xfa\x96\x7b"), "latin1"),
  ]) {
    fs.writeFileSync(at("vm.ovf"), bytes);
    t.like(await describe([at("vm.ovf")], {}), { projects: [{ servers: [{ name: "日本" }] }] });
  }
});

test("an archive's manifest counts under any name, also from sha256sum", async (t) => {
  const at = scratch(t);
  emptyDisk(at("a 1.img"), 8);
  fs.writeFileSync(at("vm.ovf"), textOf({}));
  fs.writeFileSync(at("sums.mf"), `${"A".repeat(64)}  a 1.img\r\n`);
  execFileSync("tar", ["-cf", "vm.ova", "vm.ovf", "sums.mf", "a 1.img"], { cwd: at("") });
  t.like(await describe([at("vm.ova")], {}), {
    projects: [{ servers: [{ disks: [{ from: { checksum: `sha256:${"a".repeat(64)}` } }] }] }],
  });
  execFileSync("tar", ["-czf", "vm.ova", "vm.ovf"], { cwd: at("") });
  await t.throwsAsync(describe([at("vm.ova")], {}), { message: /Fix: unpack it with tar -xf/ });
});

test("a descriptor of OVF 0.9 is named as that", async (t) => {
  const text = '<Envelope xmlns="http://www.vmware.com/schema/ovf/1/envelope"/>';
  await t.throwsAsync(planned(scratch(t)(""), { "vm.ovf": text }), {
    message: /got OVF 0\.9\. Fix: export it as OVF 1\.0 or 2\.0, or import the disk files/,
  });
});

test("a system is known by any maker's name for it", (t) => {
  for (const [system, names] of Object.entries({
    linux: "centos7_64Guest other5xLinux64Guest vmwarePhoton64Guest RedHat_64 Oracle_64 sles15",
    windows: "windows2019srvNext_64Guest winNetStandardGuest Windows10_64 windows9_64Guest",
    other: "darwin21_64Guest freebsd13_64Guest dosGuest win98Guest otherGuest64 Solaris11_64",
  }))
    for (const name of names.split(" ")) t.is(systemOf([name]), system, name);
  t.is(systemOf(["otherGuest", "CentOS 7"], 1), "linux");
  t.is(systemOf(["otherGuest", "IOSv"], 100), "other");
  for (const name of ["CentOS x86_64", "Photon OS x64", "Wind River Linux 9"])
    t.is(systemOf([name]), "linux", name);
  t.is(systemOf(["Windows Media Server"]), "windows");
  for (const name of ["Mac OS X", "OS/2 Warp", "OS2Warp45", "WindowsMe"])
    t.is(systemOf([name]), "other", name);
  t.is(systemOf([]), undefined);
});
