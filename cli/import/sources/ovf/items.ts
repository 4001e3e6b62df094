import { type Fact, isOn, OFF, vocabulary } from "../rules/facts";
import { addressesOf, type Card, type Controller } from "../rules/model";
import { deviceFacts } from "../vmware/settings";
import { all, type Element, isRequired, one, pairs, textOf } from "./xml";

/** The devices of a VirtualHardwareSection: CIM's ResourceAllocationSettingData, with the additions of VMware, VirtualBox and oVirt. */

export const TYPES = {
  cpu: ["3"],
  memory: ["4"],
  card: ["10"],
  disk: ["17", "19", "31", "32"],
  drive: ["14", "15", "16"],
} as const;

export const typeOf = (item: Element): string => textOf(item, "ResourceType") ?? "";
export const idOf = (item: Element): string | undefined => textOf(item, "InstanceID");
export const is = (kind: keyof typeof TYPES) => (item: Element) =>
  (TYPES[kind] as readonly string[]).includes(typeOf(item));

/** oVirt has its own two elements for that. */
const subtypeOf = (item: Element): string =>
  textOf(item, "ResourceSubType") ??
  [textOf(item, "Type"), textOf(item, "Device")].filter(Boolean).join("/");

export const labelOf = (item: Element): string =>
  textOf(item, "ElementName") ??
  textOf(item, "Caption") ??
  (subtypeOf(item) || `item ${idOf(item) ?? `of type ${typeOf(item)}`}`);

const isConnected = (item: Element): boolean =>
  ["AutomaticAllocation", "IsPlugged", "Linked"].every((each) => isOn(textOf(item, each) ?? "1"));

/** The devices in one variant of an appliance. An item for that variant amends the general one with its id. */
export function itemsOf(hardware: Element | undefined, variant: string | undefined): Element[] {
  const items: Element[] = [];
  for (const item of hardware?.children.filter(({ tag }) => tag.endsWith("Item")) ?? []) {
    const { bound = "normal", configuration } = item.attributes;
    const isChosen = !variant || (configuration?.split(/\s+/).includes(variant) ?? true);
    if (bound !== "normal" || !isChosen) continue;
    const general = items.findIndex(
      (each) =>
        (configuration ?? each.attributes.configuration) !== undefined &&
        idOf(each) !== undefined &&
        idOf(each) === idOf(item) &&
        ["", typeOf(each)].includes(typeOf(item)),
    );
    if (general < 0) items.push(item);
    else items[general] = { ...item, children: [...items[general]!.children, ...item.children] };
  }
  return items;
}

/** `TYPE=SUBTYPE`, and `TYPE=SUBTYPE,unplugged` for a device that isn't connected. */
const device = vocabulary(
  {
    tpm: "\\d+=(vmware.vtpm|tpm\\b).*",
    persistentMemory: "\\d+=(vmware.nvdimm.device|memory/nvdimm).*",
    hostDisk: "\\d+=vmware.scsi.passthrough.*",
    hostDevice: `
      [789] 18 \\d+=(vmware.pci.passthrough|hostdev/|mdev/).* 2[12]=vmware.(serial|parallel)port.device`,
    tuning: "10=(sriov|.*vrdma|5\\b).*",
    carried: `${Object.values(TYPES).flat().join(" ")} 5 6 20=(ahci|sata|vmware.sata|lsilogic|virtio|nvme|vmware.nvme|,|$).*`,
    harmless: `
      23 24 3276[89] (20|26)=(graphics|video)/.* 20=vmware.nvdimm.controller.*
      \\d+=vmware.(vmci|keyboard|pointingdevice|(pci|ps2|sio)controller).*
      0=(balloon|channel|console|controller|graphics|redir|rng|video)/.*`,
    missingDevice: "21 22 25 35 \\d+=(vmware.soundcard|vmware.precisionclock|sound/|smartcard/).*",
    policy: "0=lease/.*",
    watchdog: "\\d+=(vmware.watchdogtimer|watchdog/).*",
  },
  "unknownDevice",
);

const field = vocabulary({
  carried: `
    Address AddressOnParent AllocationUnits AutomaticAllocation BootOrder Config Connection Device HostResource InstanceID IsPlugged Linked
    MACAddress NtnxConfig Parent ResourceSubType ResourceType Type VirtualQuantity(Units)? cpu_per_socket num_of_sockets threads_per_cpu`,
  harmless: `
    Alias ApplicationList AutomaticDeallocation Caption ConsumerVisibility CoresPerSocket CreationDate Description ElementName LastModified
    last_modified_date MappingBehavior max_num_of_vcpus Name OtherResourceType PoolID SinglePciQxl SnapshotId SpecParams speed StorageId
    InstructionSet\\w*=DMTF:x86:.* StoragePoolId Template UsbPolicy Weight (CustomProperties|IsReadOnly|Reservation)=${OFF} Limit=(-1|0|) Access=[03]`,
  architecture: "InstructionSet",
  limits: "Limit Reservation",
  policy: "StorageGroup",
  readOnly: "Access=1 IsReadOnly",
  tuning: "CustomProperties",
});

export function itemFacts(item: Element): Fact[] {
  const label = labelOf(item);
  const state = isConnected(item) ? "" : ",unplugged";
  const found = device(typeOf(item), subtypeOf(item) + state, label);
  if (found[0]?.kind === "unknownDevice" && !isRequired(item))
    return [{ kind: "unknown", what: label }];
  // The settings of a device that doesn't move say nothing more.
  if (found.length > 0) return found;
  const hasMedium = is("drive")(item) && /\/(file|disk)\//.test(textOf(item, "HostResource") ?? "");
  const isLoaded = /^vmware\.(cdrom\.iso|floppy\.image)$/.test(subtypeOf(item) + state);
  return [
    ...(hasMedium || isLoaded ? [{ kind: "medium", what: label } as const] : []),
    ...item.children.flatMap(({ tag, text }) => field(tag, text, `${label} ${tag}`)),
    ...deviceFacts(label, pairs(all(item, "Config"))),
  ];
}

/** A list of subtypes offers a choice. The first match decides. */
const CONTROLLERS: readonly (readonly [RegExp, Controller, slot: string])[] = [
  [/^5=/, "ide", "ide"],
  [/virtio.?scsi/i, "virtio-scsi", "scsi"],
  [/virtio/i, "virtio", "virtio"],
  [/virtualscsi|pvscsi/i, "vmpvscsi", "scsi"],
  [/lsilogicsas/i, "lsisas1068", "scsi"],
  [/lsilogic/i, "lsi53c1030", "scsi"],
  [/buslogic/i, "buslogic", "scsi"],
  [/nvme/i, "nvme", "nvme"],
  [/^20=|^sata$/i, "sata", "sata"],
  [/^6=|scsi/i, "scsi", "scsi"],
  [/^ide$/i, "ide", "ide"],
];

/** @param named oVirt's name of the bus. */
export function attachmentOf(
  item: Element,
  items: readonly Element[],
  named = "",
): { controller: Controller | undefined; slot: string } {
  const id = textOf(item, "Parent");
  const parent = items.find((each) => id !== undefined && idOf(each) === id);
  const text = named || (parent ? `${typeOf(parent)}=${subtypeOf(parent)}` : "");
  const [, controller, kind = ""] = CONTROLLERS.find(([pattern]) => pattern.test(text)) ?? [];
  const number = (of: Element | undefined, name: string): number => Number(textOf(of, name)) || 0;
  return {
    controller,
    slot: `${kind}${number(parent, "Address")}:${number(item, "AddressOnParent")}`,
  };
}

/** By oVirt's numbers. */
const OVIRT_CARDS: Readonly<Record<string, string>> = {
  0: "virtio",
  1: "rtl8139",
  2: "e1000",
  3: "virtio",
  6: "e1000e",
};

/** @param connections Cloud Director's NetworkConnectionSection. */
export function cardsOf(items: readonly Element[], connections: Element | undefined): Card[] {
  const slotOf = (item: Element): string =>
    textOf(item, "AddressOnParent") ?? textOf(item, "Name") ?? "";
  const cards = items.filter(is("card"));
  if (cards.every(slotOf))
    cards.sort((a, b) => slotOf(a).localeCompare(slotOf(b), "en", { numeric: true }));
  return cards.map((item) => {
    const more = all(connections, "NetworkConnection").find(
      (each) => textOf(each, "NetworkConnectionIndex") === slotOf(item),
    );
    const { ipAddress, secondaryIpAddress } = one(item, "Connection")?.attributes ?? {};
    const addresses = [
      ipAddress ?? textOf(more, "IpAddress"),
      secondaryIpAddress ?? textOf(more, "SecondaryIpAddress"),
    ];
    // oVirt puts the PCI slot there, in braces.
    const address = /^[^{].*/s.exec(textOf(item, "Address") ?? "")?.[0];
    const model = textOf(item, "ResourceSubType")?.toLowerCase().split(/[\s,]/)[0];
    return {
      label: labelOf(item),
      network: textOf(item, "Connection") ?? "default",
      ...addressesOf(
        textOf(item, "MACAddress") ?? address ?? textOf(more, "MACAddress"),
        addresses,
      ),
      model: model && (OVIRT_CARDS[model] ?? model.replace(/32$|vrdma$|(?<=^virtio).*/, "")),
      isConnected: isConnected(item) && isOn(textOf(more, "IsConnected") ?? "1"),
    };
  });
}
