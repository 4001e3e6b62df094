import { scriptPath } from "../../../components/util/paths";
import { printable } from "../../../components/util/text";
import { digest, MIB, need, output } from "../tools";
import { diskOf, type OvfDisk, type Package, unused } from "./ovf/disks";
import { cardsOf, idOf, is, itemFacts, itemsOf } from "./ovf/items";
import { readMakers } from "./ovf/makers";
import { sectionFacts } from "./ovf/sections";
import { readVirtualBox } from "./ovf/virtualbox";
import { all, bytesOf, type Element, Invalid, one, pairs, textOf } from "./ovf/xml";
import { type Fact, isOn, repeated } from "./rules/facts";
import { type Machine, ranked } from "./rules/model";
import { isForeign, systemOf } from "./rules/systems";
import { bootFacts, inBootOrder, readSettings } from "./vmware/settings";

/** The VMs of an OVA or OVF file, after DMTF's DSP0243. */

/** A VirtualSystem, and then all that it is inside of. */
type Lineage = readonly [Element, ...Element[]];

/** By oVirt's BiosType. */
const OVIRT_BOARDS: Readonly<Record<string, Partial<Machine>>> = {
  1: { chipset: "q35" },
  2: { chipset: "q35", firmware: "uefi" },
  3: { chipset: "q35", firmware: "uefi", secureBoot: true },
};

const systemsIn = (lineage: Lineage): Lineage[] =>
  lineage[0].children.flatMap((child): Lineage[] => {
    if (child.tag === "VirtualSystemCollection") return systemsIn([child, ...lineage]);
    return child.tag === "VirtualSystem" ? [[child, ...lineage]] : [];
  });

function variantOf(envelope: Element): { variant: string | undefined; facts: Fact[] } {
  const offered = all(envelope, "DeploymentOptionSection/Configuration").map(
    ({ attributes }) => attributes,
  );
  const variant = (offered.find((each) => isOn(each.default)) ?? offered[0])?.id;
  const what = `${variant ?? ""} of ${offered.map(({ id }) => id).join(", ")}`;
  return { variant, facts: offered.length > 1 ? [{ kind: "deployment", what }] : [] };
}

/** The values of the properties, by their whole keys. The innermost wins. */
function propertiesOf(lineage: Lineage, variant = ""): Map<string, string | undefined> {
  const sections = lineage.toReversed().flatMap((each) => all(each, "ProductSection"));
  return new Map(
    sections.flatMap((section) =>
      all(section, "Property").map((property) => {
        const { class: group, instance } = section.attributes;
        const chosen = all(property, "Value").find(({ attributes }) =>
          attributes.configuration?.split(/\s+/).includes(variant),
        );
        const key = [group, property.attributes.key, instance].filter(Boolean).join(".");
        return [key, (chosen ?? property).attributes.value] as const;
      }),
    ),
  );
}

function sizesOf(items: readonly Element[]): Pick<Machine, "ramMiB" | "vcpus"> {
  const [cpu, memory] = [items.findLast(is("cpu")), items.findLast(is("memory"))];
  const [sockets, cores = "1", threads = "1"] = [
    "num_of_sockets",
    "cpu_per_socket",
    "threads_per_cpu",
  ].map((each) => textOf(cpu, each));
  const vcpus = Number(
    textOf(cpu, "VirtualQuantity") ?? Number(sockets) * Number(cores) * Number(threads),
  );
  if (!Number.isInteger(vcpus) || vcpus < 1)
    throw new Invalid("expected a number of CPUs, got none", "add it, or import the disk files");
  const units = textOf(memory, "AllocationUnits") ?? "MiB";
  const bytes = bytesOf(textOf(memory, "VirtualQuantity"), units, "its memory");
  return { vcpus, ramMiB: Math.ceil(bytes / MIB) };
}

function guestOf(system: Element): Pick<Machine, "facts" | "system" | "systemVersion"> {
  const section = one(system, "OperatingSystemSection");
  const names = [
    section?.attributes.osType,
    textOf(section, "OSType") ?? one(system, "Machine")?.attributes.OSType,
    textOf(section, "Description"),
  ];
  return {
    system: systemOf(names, Number(section?.attributes.id) || 0),
    systemVersion: names.find(Boolean),
    facts: names.filter(isForeign).map((what) => ({ kind: "architecture", what: what! })),
  };
}

/** The settings, processors and memory that it has twice. */
const repetitions = (settings: readonly Element[], items: readonly Element[]): Fact[] =>
  repeated([
    ...settings.map(({ attributes: { key = "", value } }) => [key, value] as const),
    ...(["cpu", "memory"] as const).flatMap((kind) =>
      items.filter(is(kind)).map((item) => [kind, textOf(item, "VirtualQuantity")] as const),
    ),
  ]);

/** The disks that VMware, oVirt or XenServer boots from. */
function bootDisks(system: Element, disks: readonly OvfDisk[]): (OvfDisk | undefined)[] {
  const rankOf = ({ item }: OvfDisk): number => Number(textOf(item, "BootOrder") ?? 0);
  return [
    ...all(system, "BootOrderSection").map(({ attributes: { instanceId = "" } }) =>
      disks.find(({ item }) => idOf(item) === instanceId),
    ),
    ...disks.filter(({ boots }) => boots),
    ...disks.filter((each) => rankOf(each) > 0).sort((a, b) => rankOf(a) - rankOf(b)),
  ];
}

async function machineOf(source: Package, lineage: Lineage, id: string): Promise<Machine> {
  const [system] = lineage;
  const [hardware, ...alternatives] = all(system, "VirtualHardwareSection");
  const { facts: variants, variant } = variantOf(source.envelope);
  const items = itemsOf(hardware, variant);
  const properties = propertiesOf(lineage, variant);
  const found = await Promise.all(
    items
      .filter(is("disk"))
      .map((item) => diskOf(source, item, items, (key) => properties.get(key))),
  );
  const disks = found.flatMap(({ disk }) => disk ?? []);
  const settings = (tag: string): Element[] => [...all(system, tag), ...all(hardware, tag)];
  const [config, extras] = [settings("Config"), settings("ExtraConfig")];
  const named = bootDisks(system, disks);
  const order = inBootOrder(disks, named, pairs(extras));
  const board = readSettings(pairs(config), pairs(extras));
  const makers = readMakers(system);
  const guest = guestOf(system);
  const own = one(system, "Machine");
  const cards = cardsOf(items, one(system, "NetworkConnectionSection"));
  const virtualBox = own && readVirtualBox(own, found.length, cards);
  const facts = [
    ...[order, board, makers, guest, ...found].flatMap((each) => each.facts),
    ...(virtualBox?.facts ?? []),
    ...variants,
    ...[...lineage, ...(hardware ? [hardware] : [])].flatMap(sectionFacts),
    ...items.flatMap(itemFacts),
    ...repetitions(config, items),
    ...repetitions(extras, []),
  ];
  if (alternatives.length > 0)
    facts.push({ kind: "deployment", what: "its first VirtualHardwareSection" });
  const isLoaded = facts.some(({ kind }) => kind === "medium");
  const entries = all(system, "BootOrderSection").map(
    ({ attributes: { type } }, i) => named[i] ?? (type === "net" || (type !== "disk" && isLoaded)),
  );
  facts.push(...bootFacts(entries));
  return {
    id,
    name: textOf(system, "Name") ?? ((system.attributes.id ?? "") || id),
    hostname: textOf(system, "GuestCustomizationSection/ComputerName"),
    description: ["AnnotationSection/Annotation", "Machine/Description", "Description", "Comment"]
      .map((path) => textOf(system, path))
      .find(Boolean),
    ...sizesOf(items),
    ...guest,
    ...board,
    ...(textOf(system, "CustomEmulatedMachine")?.includes("q35") && { chipset: "q35" }),
    ...OVIRT_BOARDS[textOf(system, "BiosType") ?? ""],
    ...makers,
    // The firmware passes over an empty disk.
    disks: ranked(order.disks, [order.disks.find(({ from }) => !("blank" in from))]),
    cards,
    ...virtualBox,
    facts,
  };
}

export async function fromOvf(file: string): Promise<Machine[]> {
  need("python3");
  const source = JSON.parse(
    await output(file, ["python3", "-B", scriptPath("import/ovf.py"), file], 120),
  ) as Package;
  const systems = systemsIn([source.envelope]);
  // Also those of other variants.
  const items = systems.flatMap(([each]) =>
    all(each, "VirtualHardwareSection").flatMap(({ children }) => children),
  );
  try {
    if (systems.length === 0) throw new Invalid("expected a VirtualSystem, got none");
    const machines = await Promise.all(
      systems.map((lineage, i) => machineOf(source, lineage, digest(file, i))),
    );
    return machines.map((each) => ({ ...each, facts: [...each.facts, ...unused(source, items)] }));
  } catch (error) {
    if (!(error instanceof Invalid)) throw error;
    throw new Error(printable(`${file}: ${error.message}`), { cause: error });
  }
}
