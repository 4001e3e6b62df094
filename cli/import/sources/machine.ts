import * as fs from "node:fs";
import { printable } from "../../../components/util/text";
import { sizeOf } from "../disk";
import {
  CLOUDBASE_INIT,
  type DiskFile,
  type Draft,
  type From,
  type Plan,
  type Server,
} from "../plan";
import { GIB } from "../tools";
import { type Fact, verdicts } from "./rules/facts";
import { hardwareOf } from "./rules/hardware";
import { labelsOf } from "./rules/labels";
import { type Card, type Drive, fitsDescription, type Machine } from "./rules/model";

/** Turns the VMs of a hypervisor into a plan. A reader only fills in a Machine. The rules decide the rest, for all sources alike. */

export type { Machine } from "./rules/model";

export interface Placement {
  readonly project: string;
  readonly network?: string | undefined;
}

export const measured = async (from: DiskFile): Promise<Pick<Drive, "bytes" | "from">> => ({
  from,
  bytes: await sizeOf(from),
});

const GROUP = "imported";

const flavorOf = ({ ramMiB, vcpus }: Machine): string =>
  `imported-${vcpus}c-${ramMiB % 1024 ? `${ramMiB}m` : `${ramMiB / 1024}g`}`;

/** The same for two names of one file. */
function identityOf(from: From): string {
  if (!("file" in from)) return JSON.stringify(from);
  const stat = fs.statSync(from.file, { bigint: true });
  return [...(stat.isBlockDevice() ? [stat.rdev] : [stat.dev, stat.ino]), from.offset].join();
}

/** What is wrong with the data that a reader has found. */
function diskFacts(machines: readonly Machine[]): (machine: Machine) => Fact[] {
  const users = Map.groupBy(
    machines.flatMap((machine) =>
      machine.disks.filter(({ from }) => !("blank" in from)).map((disk) => ({ machine, disk })),
    ),
    ({ disk }) => identityOf(disk.from),
  );
  return (machine) =>
    machine.disks.flatMap((disk): Fact[] => {
      const { bytes, described, from, label } = disk;
      if ("blank" in from)
        return [{ kind: disk === machine.disks[0] ? "noData" : "blank", what: label }];
      const where = "file" in from ? from.file : "its source";
      const names = users
        .get(identityOf(from))!
        .map(
          (each) => each.disk.label + (each.machine === machine ? "" : ` of ${each.machine.name}`),
        );
      if (names.length > 1)
        return [{ kind: "sameFile", what: `${names.join(" and ")} in ${where}` }];
      const what = `expected ${described?.bytes ?? 0} bytes for ${label}, got ${bytes} in ${where}`;
      return fitsDescription(disk) ? [] : [{ kind: "wrongSize", what }];
    });
}

const cardFacts = ({ isConnected, label, mac = "", unreadable = [] }: Card): Fact[] => [
  ...(isConnected === false ? [{ kind: "unplugged", what: label } as const] : []),
  ...(Number.parseInt(mac, 16) & 1
    ? [{ kind: "multicast", what: `${label}: ${mac}` } as const]
    : []),
  ...unreadable.map((text): Fact => ({ kind: "unreadable", what: `${label}: ${text}` })),
];

function portNotes({ cards }: Machine): string[] {
  if (cards.length === 0)
    return ["it has no port. Add one under ports, or write the plan with --network"];
  return cards.some(({ addresses, mac }) => !addresses?.length || !mac)
    ? ["if it has a static address, set mac and addresses of its port"]
    : [];
}

function planned(
  machine: Machine,
  more: readonly Fact[],
  { network }: Placement,
): { server: Draft<Server>; notes: string[] } {
  const { cards, disks, id, name, outage, proxmoxVm, running = true, system } = machine;
  const { buses, facts: changes, properties, ...hardware } = hardwareOf(machine);
  const { facts: lost, ...labels } = labelsOf(machine);
  const found = verdicts([
    ...machine.facts,
    ...more,
    ...changes,
    ...cards.flatMap(cardFacts),
    ...lost,
  ]);
  const blockers = [...(machine.blockers ?? []), ...found.blockers].map(printable);
  if (disks.length + blockers.length === 0)
    blockers.push("it has no disk. Fix: remove it from the plan");
  const cloudbaseInit =
    system === "windows" && machine.facts.some(({ kind }) => kind === "cloudInit");
  if (cloudbaseInit) found.notes.push(CLOUDBASE_INIT);
  const own = [...new Set(cards.map((card) => card.network))];
  const joined =
    network !== undefined && own.length > 1
      ? [
          `--network puts its cards on ${own.join(", ")} into one network. To keep them apart, edit its ports`,
        ]
      : [];
  return {
    notes: [...(machine.notes ?? []), ...found.notes, ...joined, ...portNotes(machine)].map(
      (note) => printable(`${name}: ${note}`),
    ),
    server: {
      name,
      id,
      blockers,
      flavor: flavorOf(machine),
      system,
      systemVersion: machine.systemVersion,
      proxmoxVm,
      ...(cloudbaseInit && { cloudbaseInit }),
      ...hardware,
      running,
      outage,
      ...labels,
      disks: disks.map((disk, i) => ({
        id: `${id}-${i}`,
        name: `${name.slice(0, 250)}-${i}`,
        sizeGiB: Math.ceil(disk.bytes / GIB),
        from: disk.from,
        sourceBytes: fitsDescription(disk) ? disk.bytes : disk.described!.bytes,
        bus: buses[i],
        ...(i === 0 && { properties }),
      })),
      ports: cards.map((card) => ({
        network: network ?? card.network,
        mac: card.mac,
        addresses: card.addresses ?? [],
        ...(card.isConnected === false && { enabled: false }),
        securityGroups: [GROUP],
      })),
    },
  };
}

export function planOf(
  source: Plan["source"],
  machines: readonly Machine[],
  placement: Placement,
): Draft<Plan> {
  const flavors = new Map(
    machines.map((each) => [flavorOf(each), { vcpus: each.vcpus, ramMiB: each.ramMiB }]),
  );
  const rules = [
    { direction: "egress", ethertype: "IPv4" },
    { direction: "egress", ethertype: "IPv6" },
    { direction: "ingress", protocol: "icmp" },
    { direction: "ingress", protocol: "tcp", min: 22, max: 22 },
  ] as const;
  const factsOf = diskFacts(machines);
  const all = machines.map((each) => planned(each, factsOf(each), placement));
  return {
    source,
    notes: [
      ...all.flatMap(({ notes }) => notes),
      `the security group ${GROUP} admits only ping and SSH. Add the servers' own ports to its rules`,
    ],
    flavors: [...flavors].map(([name, size]) => ({ name, ...size })),
    projects: [
      {
        name: placement.project,
        servers: all.map(({ server }) => server),
        securityGroups: [{ name: GROUP, rules }],
      },
    ],
  };
}
