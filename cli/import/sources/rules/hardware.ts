import type { Disk, Server } from "../../plan";
import type { Fact } from "./facts";
import type { Controller, Machine } from "./model";

/** The hardware that Nova gives a VM, and how its system has to change for that. */

interface Hardware extends Pick<Server, "adjust" | "convert" | "firmware"> {
  readonly secureBoot?: boolean;
  /** For each disk. A converted system gets Nova's default, virtio. */
  readonly buses: readonly Disk["bus"][];
  /** Of the boot disk. */
  readonly properties: Readonly<Record<string, string>>;
  readonly facts: readonly Fact[];
}

/** The values of hw_vif_model that Nova's libvirt driver takes for KVM on x86. */
const CARDS = ["e1000", "e1000e", "igb", "ne2k_pci", "pcnet", "rtl8139", "virtio", "vmxnet3"];
/** The values of hw_scsi_model that QEMU has. Where the chip differs, the same driver serves both. */
const SCSI: Partial<Record<Controller, string>> = {
  lsi53c1030: "lsisas1068",
  lsi53c810: "lsilogic",
  lsilogic: "lsilogic",
  lsisas1068: "lsisas1068",
  lsisas1078: "lsisas1078",
  "virtio-scsi": "virtio-scsi",
  vmpvscsi: "vmpvscsi",
};
/** Of the four places on IDE, a config drive may take one. */
const IDE_DISKS = 3;

const changed = (what: string, from: string, to: string): Fact[] =>
  from === to ? [] : [{ kind: "changedHardware", what: `${what} gets ${to} for ${from}` }];

/** Each disk's old bus where Nova has it, and otherwise SATA, which nearly any system can read. */
function keptBuses(
  { disks, firmware, system }: Machine,
  chipset: Machine["chipset"],
): Pick<Hardware, "buses" | "facts" | "properties"> {
  let scsi: string | undefined;
  let ide = 0;
  const facts: Fact[] = [];
  const buses = disks.map(({ controller = "sata", label }, i): Disk["bus"] => {
    if (controller === "virtio") return "virtio";
    // q35 has no IDE.
    if (controller === "ide" && chipset !== "q35" && ide++ < IDE_DISKS) return "ide";
    // UEFI's firmware boots from no other SCSI controller than virtio's.
    const canBoot = i > 0 || firmware === "bios" || controller === "virtio-scsi";
    // A server has one SCSI controller.
    const model = canBoot && SCSI[controller];
    const isScsi = model && (scsi ??= model) === model;
    if (system === "other") facts.push(...changed(label, controller, isScsi ? model : "sata"));
    return isScsi ? "scsi" : "sata";
  });
  const [first = "virtio"] = buses;
  return {
    buses,
    facts,
    properties: {
      ...(first !== "virtio" && { hw_disk_bus: first }),
      ...(scsi && { hw_scsi_model: scsi }),
    },
  };
}

/** All cards of a server have one model. */
function keptCards({ cards }: Machine): Pick<Hardware, "facts" | "properties"> {
  if (cards.length === 0) return { facts: [], properties: {} };
  const kept = cards.find(({ model = "" }) => CARDS.includes(model))?.model ?? "e1000";
  return {
    facts: cards.flatMap(({ label, model = "an unnamed model" }) => changed(label, model, kept)),
    properties: { hw_vif_model: kept },
  };
}

function systemFacts({ clock, firmware, system, systemVersion }: Machine): Fact[] {
  const facts: Fact[] = [];
  if (system === undefined) facts.push({ kind: "unknownSystem", what: "" });
  if (system === "other") facts.push({ kind: "notLinux", what: systemVersion ?? "other" });
  if (firmware === "uefi") facts.push({ kind: "uefi", what: "" });
  // Nova gives local time to Windows, and to nothing else.
  if (clock && (clock === "local") !== (system === "windows"))
    facts.push({ kind: "clock", what: clock === "utc" ? "universal" : clock });
  return facts;
}

export function hardwareOf(machine: Machine): Hardware {
  const { cards, disks, firmware, system } = machine;
  const [isOther, isWindows] = [system === "other", system === "windows"];
  // Linux has a driver for the new card in any case.
  const hasVirtio =
    disks[0]?.controller?.startsWith("virtio") === true &&
    (!isWindows || cards.every(({ model }) => model === "virtio"));
  const convert = !isOther && !hasVirtio;
  // Debian's UEFI firmware is made for q35.
  const chipset = firmware === "uefi" ? "q35" : machine.chipset;
  const storage = convert ? undefined : keptBuses(machine, chipset);
  const network = isOther ? keptCards(machine) : undefined;
  return {
    firmware,
    ...(firmware === "uefi" && machine.secureBoot && { secureBoot: true }),
    convert,
    adjust: !isOther && !isWindows && (firmware === "uefi" || cards.some(({ mac }) => mac)),
    buses: storage?.buses ?? [],
    properties: {
      ...storage?.properties,
      ...network?.properties,
      ...(chipset && (isOther || chipset === "q35") && { hw_machine_type: chipset }),
      ...(isWindows && { os_type: "windows" }),
    },
    facts: [
      ...systemFacts(machine),
      ...(storage?.facts ?? []),
      ...(network?.facts ?? []),
      ...(isOther && machine.chipset ? changed("the board", machine.chipset, chipset!) : []),
    ],
  };
}
