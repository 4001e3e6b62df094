import test, { type ExecutionContext } from "ava";
import { systemOf } from "../../cli/operations/import/sources/rules/systems";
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

async function plan(t: ExecutionContext, parts: Parts): Promise<Planned> {
  const { cards, disks, drives, files, hardware, sections, system } = { ...PLAIN, ...parts };
  const at = scratch(t);
  emptyDisk(at("a 1.img"), 8);
  emptyDisk(at("b.img"), 16);
  const text = `<Envelope xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1" xmlns:vmw="http://www.vmware.com/schema/ovf">
    <References>${files}</References><DiskSection>${disks}</DiskSection>
    <VirtualSystem ovf:id="app">${system}<VirtualHardwareSection>
      ${item(3, { VirtualQuantity: 2 })}${item(4, { AllocationUnits: "byte * 2^30", VirtualQuantity: 1 })}${drives}${cards}${hardware}
    </VirtualHardwareSection>${sections}</VirtualSystem></Envelope>`;
  return (await planned(at(""), { "vm.ovf": text }))[0]!;
}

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
  t.is(systemOf([]), undefined);
});
