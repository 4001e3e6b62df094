import { type Fact, isOn, type Judge, vocabulary } from "../rules/facts";
import { addressesOf, type Card, type Machine } from "../rules/model";
import { all, type Element, one } from "./xml";

/** VirtualBox's section vbox:Machine. It knows more than the standard's items, and VirtualBox itself prefers it. */

const machinePart = vocabulary({
  carried: "Description Hardware Platform StorageControllers",
  harmless: "Autostart Debugging ExtraData Groups Info MediaRegistry Recording Teleporter",
  encrypted: "Encryption",
  snapshots: "Snapshot",
});

const hardwarePart = vocabulary({
  carried: "BIOS Boot Chipset Firmware Network RTC StorageControllers",
  harmless: `
    Clipboard CPU Display DragAndDrop DVDDrive EmulatedUSB FloppyDrive Frontend Guest GuestProperties HID HPET IO Memory Paravirt
    Recording RemoteDisplay SATAController VideoCapture VideoRecording x86 AudioAdapter HostPci LPT SharedFolders TrustedPlatformModule
    UART USB USBController Iommu`,
});

/** What matters inside those parts: its path, and its attribute that says whether it is there. */
const DEVICES = [
  ["tpm", "TrustedPlatformModule", "type"],
  ["hostDevice", "HostPci/Devices/Device"],
  ["hostDevice", "USB/DeviceFilters/DeviceFilter", "active"],
  ["hostDevice", "USBController/DeviceFilter", "active"],
  ["hostFolder", "SharedFolders/SharedFolder"],
  ["limits", "CPU/ExecutionCap"],
  ["limits", "IO/BandwidthGroups/BandwidthGroup"],
  ["missingDevice", "AudioAdapter", "enabled"],
  ["missingDevice", "LPT/Port", "enabled"],
  ["missingDevice", "UART/Port", "enabled"],
  ["nested", "CPU/NestedHWVirt", "enabled"],
  ["nested", "x86/CPU/NestedHWVirt", "enabled"],
  ["tuning", "Iommu", "type"],
] as const;

const adapterAttribute = vocabulary({
  carried: "cable enabled MACAddress slot type",
  harmless: "bootPriority promiscuousModePolicy=Deny speed trace tracefile",
  limits: "bandwidthGroup",
  promiscuous: "promiscuousModePolicy",
});

const labelOf = ({ attributes }: Element): string => `adapter ${Number(attributes.slot) + 1}`;

function cardOf(adapter: Element, standard: Card | undefined): Card {
  const { cable = "true", MACAddress, type = "Am79C973" } = adapter.attributes;
  const mode = adapter.children.find(({ tag }) => tag !== "DisabledModes");
  return {
    label: labelOf(adapter),
    network: (mode?.attributes.name ?? "") || (standard?.network ?? mode?.tag ?? "default"),
    ...addressesOf((MACAddress ?? "") || standard?.mac, []),
    model: type
      .toLowerCase()
      .replace(/^am79c97.*/, "pcnet")
      .replace(/^8254.*/, "e1000"),
    isConnected: mode !== undefined && isOn(cable),
  };
}

const adapterFacts = (adapter: Element): Fact[] => [
  ...Object.entries(adapter.attributes).flatMap(([key, value]) =>
    adapterAttribute(key, value, `${labelOf(adapter)} ${key}`),
  ),
  ...all(adapter, "NAT/Forwarding").map((): Fact => ({
    kind: "forwarding",
    what: labelOf(adapter),
  })),
];

/** @param disks How many the standard's items have, beside these cards. */
export function readVirtualBox(
  machine: Element,
  disks: number,
  cards: readonly Card[],
): Partial<Machine> & Pick<Machine, "facts"> {
  // Version 7.1 has moved some parts from one to the other.
  const parts = [...all(machine, "Hardware"), ...all(machine, "Platform")];
  const hardware = { ...machine, children: parts.flatMap(({ children }) => children) };
  const judged = ({ children }: Element, judge: Judge): Fact[] =>
    children.flatMap(({ tag }) => judge(tag, "", `VirtualBox's ${tag}`));
  const adapters = all(hardware, "Network/Adapter")
    .filter(({ attributes }) => isOn(attributes.enabled))
    .sort((a, b) => Number(a.attributes.slot) - Number(b.attributes.slot));
  const facts = [
    ...judged(machine, machinePart),
    ...judged(hardware, hardwarePart),
    ...adapters.flatMap(adapterFacts),
    ...DEVICES.flatMap(([kind, path, attribute]) =>
      all(hardware, path)
        .filter(
          ({ attributes }) =>
            !attribute || !/^(false|none)$/i.test(attributes[attribute] ?? "none"),
        )
        .map(({ attributes: { name = "" } }) => ({
          kind,
          what: `${path.split("/")[0]!} ${name}`.trim(),
        })),
    ),
  ];
  const firmware = one(hardware, "Firmware")?.attributes.type ?? "";
  if (firmware === "EFI32") facts.push({ kind: "unknownDevice", what: "32-bit UEFI" });
  if (one(machine, "Platform")?.attributes.architecture === "ARM")
    facts.push({ kind: "architecture", what: "ARM" });
  const attached = [machine, hardware]
    .flatMap((each) => all(each, "StorageControllers/StorageController/AttachedDevice"))
    .filter(({ attributes }) => attributes.type === "HardDisk");
  if (attached.length > disks)
    facts.push({ kind: "missingDisk", what: `expected ${attached.length}, got ${disks}` });
  const [first] = all(hardware, "Boot/Order")
    .map(({ attributes }) => attributes)
    .filter(({ device = "" }) => ["HardDisk", "Network"].includes(device))
    .sort((a, b) => Number(a.position) - Number(b.position));
  if (first?.device === "Network") facts.push({ kind: "bootFirst", what: "VirtualBox's Boot" });
  const clock = one(hardware, "RTC")?.attributes.localOrUTC;
  return {
    ...(firmware.startsWith("EFI") && { firmware: "uefi" }),
    ...(one(hardware, "Chipset")?.attributes.type === "ICH9" && { chipset: "q35" }),
    ...(clock && { clock: clock === "UTC" ? "utc" : "local" }),
    ...(one(hardware, "Network") && { cards: adapters.map((each, i) => cardOf(each, cards[i])) }),
    facts,
  };
}
