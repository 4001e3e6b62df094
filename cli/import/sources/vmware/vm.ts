import * as net from "node:net";
import { type Fact, isOn, type Kind, vocabulary } from "../rules/facts";
import { type Card, type Controller, type Machine, macOf } from "../rules/model";
import { isForeign, systemOf } from "../rules/systems";
import {
  type Attached,
  bootFacts,
  deviceFacts,
  inBootOrder,
  readSettings,
  type Settings,
} from "./settings";

/** A VM as vSphere's API describes it. */

interface Device {
  /** Its class in the API, and then those that it inherits from. */
  readonly types: readonly string[];
  /** The class of its backing. */
  readonly backing: string;
  readonly settings: Settings;
  /** Of a card. */
  readonly network?: string;
  readonly addresses?: readonly string[];
  /** Of a disk. */
  readonly datastoreType?: string;
}

/** What scripts/import/vsphere.py prints. */
export interface Vm {
  readonly id: string;
  readonly name: string;
  readonly connection: string;
  readonly power: "poweredOff" | "poweredOn" | "suspended";
  readonly hasTools: boolean;
  readonly hasSnapshots: boolean;
  readonly hostname: string;
  /** What VMware Tools report. */
  readonly runningGuestId: string;
  readonly settings: Settings;
  readonly extras: Settings;
  /** The keys of its vApp's properties. */
  readonly properties: readonly string[];
  /** The keys of its devices, or else the kind of a device. */
  readonly bootOrder: readonly string[];
  readonly devices: readonly Device[];
}

const CONTROLLERS: Readonly<Record<string, readonly [Controller, slot: string]>> = {
  ParaVirtualSCSIController: ["vmpvscsi", "scsi"],
  VirtualAHCIController: ["sata", "sata"],
  VirtualBusLogicController: ["buslogic", "scsi"],
  VirtualIDEController: ["ide", "ide"],
  VirtualLsiLogicController: ["lsi53c1030", "scsi"],
  VirtualLsiLogicSASController: ["lsisas1068", "scsi"],
  VirtualNVMEController: ["nvme", "nvme"],
};

const deviceType = vocabulary(
  {
    carried: `${Object.keys(CONTROLLERS).join(" ")} VirtualDisk Virtual(E1000e?|PCNet32|Vmxnet[23]?)`,
    harmless: `
      Virtual(NVDIMM|PCI|PS2|SIO|USB|USBXHCI)Controller VirtualKeyboard VirtualMachine(VideoCard|VMCIDevice|VMIROM) VirtualPointingDevice
      Virtual(Cdrom|Floppy)=(?!.*(Iso|Image)BackingInfo).*`,
    hostDevice: "VirtualPCIPassthrough VirtualUSB Virtual(Parallel|Serial)Port=.*DeviceBackingInfo",
    hostDisk: "VirtualSCSIPassthrough",
    medium: "Virtual(Cdrom|Floppy)",
    missingDevice: `
      Virtual(Ensoniq1371|HdAudioCard|SoundBlaster16|PrecisionClock) Virtual(Parallel|Serial)Port`,
    persistentMemory: "VirtualNVDIMM",
    tpm: "VirtualTPM",
    tuning: "VirtualSriovEthernetCard VirtualVmxnet3Vrdma",
    watchdog: "VirtualWDT",
  },
  "unknownDevice",
);

const labelOf = ({ settings, types }: Device): string => settings["deviceInfo.label"] ?? types[0]!;

const isConnected = ({ settings }: Device, { power }: Vm): boolean =>
  isOn(settings[`connectable.${power === "poweredOn" ? "connected" : "startConnected"}`] ?? "true");

function factsOf(device: Device, vm: Vm): Fact[] {
  const { backing, datastoreType = "", settings, types } = device;
  const what = labelOf(device);
  // What a drive or port would be connected to doesn't count.
  const found = deviceType(types[0]!, isConnected(device, vm) ? backing : "", what);
  const add = (kind: Kind, text = what): number => found.push({ kind, what: text });
  if (types[0] === "VirtualDisk") {
    if (backing !== "VirtualDiskFlatVer2BackingInfo") add("dependentDisk");
    else if (/^(vsand?|vvol|pmem)$/i.test(datastoreType))
      add("datastore", `${what} on ${datastoreType}`);
  }
  // The settings of a device that doesn't move say nothing more.
  return found.length > 0 ? found : deviceFacts(what, settings);
}

function diskOf(device: Device, vm: Vm): Attached & { key: string } {
  const { settings } = device;
  const parent = vm.devices.find((each) => each.settings.key === settings.controllerKey);
  const [controller, kind = ""] = CONTROLLERS[parent?.types[0] ?? ""] ?? [];
  return {
    key: settings.key!,
    label: labelOf(device),
    from: { vm: vm.id, path: settings["backing.fileName"] ?? labelOf(device) },
    bytes: Number(settings.capacityInBytes ?? 0) || Number(settings.capacityInKB) * 1024,
    controller,
    slot: `${kind}${parent?.settings.busNumber ?? 0}:${settings.unitNumber ?? 0}`,
  };
}

const cardOf = (device: Device, vm: Vm): Card => ({
  label: labelOf(device),
  network: (device.network ?? "") || "default",
  mac: macOf(device.settings.macAddress),
  addresses: (device.addresses ?? []).filter(
    (each) => net.isIP(each) && !/^(169\.254\.|fe[89ab].:)/i.test(each),
  ),
  model: device.types[0]!.toLowerCase().replace(/^virtual|32$|vrdma$/g, ""),
  isConnected: isConnected(device, vm),
});

export function machineOf(vm: Vm): Machine {
  const { bootOrder, connection, extras, id, name, settings } = vm;
  const devices = vm.devices.toSorted((a, b) => Number(a.settings.key) - Number(b.settings.key));
  const all = (type: string): Device[] => devices.filter(({ types }) => types.includes(type));
  const attached = all("VirtualDisk").map((each) => diskOf(each, vm));
  const named = bootOrder.map((each) => attached.find(({ key }) => key === each));
  const [order, board] = [inBootOrder(attached, named, extras), readSettings(settings, extras)];
  const facts = [...order.facts, ...board.facts, ...devices.flatMap((each) => factsOf(each, vm))];
  const add = (kind: Kind, what = ""): number => facts.push({ kind, what });
  if (vm.hasSnapshots) add("snapshotChain");
  if (vm.power === "suspended") add("hibernated", "in vSphere");
  if (connection !== "connected") add("inaccessible", connection);
  if (isForeign(settings.guestId)) add("architecture", settings.guestId);
  if (vm.properties.length > 0) add("environment", "its OVF properties");
  const isLoaded = facts.some(({ kind }) => kind === "medium");
  // A drive has no key there.
  facts.push(
    ...bootFacts(bootOrder.map((each, i) => named[i] ?? (/^\d+$/.test(each) || isLoaded))),
  );
  return {
    id,
    name,
    hostname: vm.hostname || undefined,
    description: settings.annotation,
    vcpus: Number(settings.numCPU ?? 1),
    ramMiB: Number(settings.memoryMB ?? 1024),
    system: systemOf([vm.runningGuestId, settings.guestId]),
    systemVersion: vm.runningGuestId || settings.guestId,
    ...board,
    running: vm.power !== "poweredOff",
    disks: order.disks,
    cards: all("VirtualEthernetCard").map((each) => cardOf(each, vm)),
    facts,
  };
}
