import { sizeOf } from "../disk";
import type { DiskFile, Draft, From, Plan, Port, Server } from "../plan";
import { GIB } from "../tools";

/** Turns the VMs of a hypervisor into a plan. */

export interface Machine {
  readonly id: string;
  readonly name: string;
  readonly vcpus: number;
  readonly ramMiB: number;
  readonly firmware: Server["firmware"];
  readonly isWindows: boolean;
  /** Whether it boots from a virtio disk already. */
  readonly hasVirtio: boolean;
  readonly running?: boolean;
  /** The first one boots. */
  readonly disks: readonly { readonly from: From; readonly bytes: number }[];
  readonly ports: readonly Draft<Port>[];
  readonly properties?: Readonly<Record<string, string>>;
  readonly blockers: readonly string[];
  readonly notes?: readonly string[];
}

export interface Placement {
  readonly project: string;
  readonly network?: string | undefined;
}

export const measured = async (from: DiskFile): Promise<Machine["disks"][number]> => ({
  from,
  bytes: await sizeOf(from),
});

const GROUP = "imported";

const flavorOf = ({ ramMiB, vcpus }: Machine): string =>
  `imported-${vcpus}c-${ramMiB % 1024 ? `${ramMiB}m` : `${ramMiB / 1024}g`}`;

function serverOf(machine: Machine, { network }: Placement): Draft<Server> {
  const {
    blockers,
    disks,
    firmware,
    hasVirtio,
    id,
    isWindows,
    name,
    ports,
    running = true,
  } = machine;
  const properties = { ...machine.properties, ...(isWindows && { os_type: "windows" }) };
  return {
    name,
    id,
    blockers:
      disks.length > 0 ? blockers : [...blockers, "it has no disk. Fix: remove it from the plan"],
    flavor: flavorOf(machine),
    firmware,
    convert: !hasVirtio,
    adjust: !isWindows && (firmware === "uefi" || ports.some(({ mac }) => mac)),
    running,
    disks: disks.map(({ bytes, from }, i) => ({
      id: `${id}-${i}`,
      name: `${name}-${i}`,
      sizeGiB: Math.ceil(bytes / GIB),
      from,
      ...(i === 0 && { properties }),
    })),
    ports: ports.map((port) => ({
      ...port,
      network: network ?? port.network,
      addresses: port.addresses ?? [],
      securityGroups: [GROUP],
    })),
  };
}

function notesOf({ name, notes = [], ports }: Machine): string[] {
  const isUnknown = ports.some(({ addresses, mac }) => !addresses?.length || !mac);
  return [
    ...notes,
    ...(ports.length === 0
      ? ["it has no port. Add one under ports, or write the plan with --network"]
      : []),
    ...(isUnknown ? ["if it has a static address, set mac and addresses of its port"] : []),
  ].map((note) => `${name}: ${note}`);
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
  return {
    source,
    notes: [
      ...machines.flatMap(notesOf),
      `the security group ${GROUP} admits only ping and SSH. Add the servers' own ports to its rules`,
    ],
    flavors: [...flavors].map(([name, size]) => ({ name, ...size })),
    projects: [
      {
        name: placement.project,
        servers: machines.map((each) => serverOf(each, placement)),
        securityGroups: [{ name: GROUP, rules }],
      },
    ],
  };
}
