import type { Cloud, HostConfig, Role } from "./cloud";
import type { Candidate, PlacedHost, Report } from "./rules";
import { leavesCeph } from "./storage";
import { isMap, valueAt, withDefaults } from "./tree";

/** Two rooms and a witness (docs/two-rooms.md), and their rules. */

type WithRoles = Pick<HostConfig, "roles">;
interface WithHosts<H = WithRoles> {
  readonly hosts: readonly H[];
}

/** The roles that count for the majority of Corosync, Galera, RabbitMQ and OVN. */
export const VOTING: readonly Role[] = ["controller", "witness"];

export const COPIES_IN_A_ROOM = 2;

export const isWitness = ({ roles }: WithRoles): boolean => roles.includes("witness");
export const isVoter = ({ roles }: WithRoles): boolean =>
  VOTING.some((role) => roles.includes(role));

export const witnessOf = <H extends WithRoles>({ hosts }: WithHosts<H>): H | undefined =>
  hosts.find(isWitness);
export const hasWitness = (cloud: WithHosts): boolean => witnessOf(cloud) !== undefined;
export const voters = <H extends WithRoles>({ hosts }: WithHosts<H>): H[] => hosts.filter(isVoter);

/** The hosts of each room. None without a witness. */
export function roomsOf<H extends HostConfig>(cloud: WithHosts<H>): H[][] {
  const inside = hasWitness(cloud) ? cloud.hosts.filter((host) => !isWitness(host)) : [];
  return [...Map.groupBy(inside, ({ failureDomain }) => failureDomain).values()];
}

/** What each of Ceph's rules spreads the copies over. */
export const spreadOver = (cloud: Pick<Cloud, "ceph" | "hosts">): "host" | "rack" | "room" =>
  hasWitness(cloud) ? "room" : cloud.ceph.failureDomain;

const IN_CEPH = { failureDomain: "rack", replicas: 2 * COPIES_IN_A_ROOM } as const;

/** The options of a stack, with those that follow from its witness. */
export function withRooms(options: unknown): unknown {
  if (!isMap(options) || !Array.isArray(options.hosts)) return options;
  const has = (host: unknown, key: string, role: Role): boolean =>
    [valueAt(host, [key])].flat().includes(role);
  const votes = (host: unknown): boolean =>
    has(host, "roles", "witness") && !has(host, "retired", "witness");
  if (!options.hosts.some(votes)) return options;
  const hosts = options.hosts.map((host: unknown) =>
    isMap(host) && has(host, "roles", "compute") && typeof host.failureDomain === "string"
      ? { availabilityZone: host.failureDomain.toLowerCase(), ...host }
      : host,
  );
  return withDefaults(
    { ...options, hosts },
    { "ceph.failureDomain": IN_CEPH.failureDomain, "ceph.replicas": IN_CEPH.replicas },
  );
}

export function checkRooms(candidate: Candidate, report: Report, warn: Report): void {
  const [witness, second] = candidate.hosts.filter(isWitness);
  if (!witness || !candidate.allHosts) return;
  if (second) {
    report(`hosts[${second.index}].roles`, `${witness.name} is the witness already`, "keep one");
    return;
  }
  if (witness.roles.length > 1)
    report(
      `hosts[${witness.index}].roles`,
      "the witness has no other role, because it stands in neither room",
      "write [witness]",
    );
  checkOptions(candidate, report);
  const inside = candidate.hosts.filter((host) => host !== witness);
  const unplaced = inside.filter(({ failureDomain }) => failureDomain === undefined);
  for (const { index } of unplaced)
    report(
      `hosts[${index}].failureDomain`,
      "is missing, and the cloud has a witness",
      "name the host's room",
    );
  if (unplaced.length > 0) return;
  const rooms = Map.groupBy(inside, ({ failureDomain }) => failureDomain!);
  if (rooms.size !== 2)
    report(
      "hosts",
      `expected two failure domains beside the witness, got ${[...rooms.keys()].join(", ")}`,
      "name each host's room as its failureDomain. Three rooms need no witness",
    );
  else if (rooms.has(witness.failureDomain ?? witness.name))
    report(
      `hosts[${witness.index}].failureDomain`,
      "the witness would fail with that room, and the other one would have no majority",
      "move it to a third place",
    );
  else checkBalance(rooms, report, warn);
}

function checkOptions({ settings: { ceph, fencing } }: Candidate, report: Report): void {
  if (ceph && (!ceph.enabled || ceph.external))
    report(
      ceph.external ? "ceph.external" : "ceph.enabled",
      "a cloud with a witness needs its own Ceph, so that both rooms have the servers' disks",
      "remove it, or the witness",
    );
  for (const name of ["failureDomain", "replicas"] as const)
    if (ceph && ceph[name] !== IN_CEPH[name])
      report(
        `ceph.${name}`,
        `expected ${IN_CEPH[name]} for two copies in each room, got ${ceph[name]}`,
        "remove it",
      );
  if (ceph && ceph.minReplicas > COPIES_IN_A_ROOM)
    report("ceph.minReplicas", "writes would stop when a room fails", "remove it");
  if (fencing?.method === "sbd")
    report(
      "fencing.method",
      "SBD would reset the controllers while they wait for the witness's vote",
      "remove it, and give each controller a BMC",
    );
}

function checkBalance(
  rooms: ReadonlyMap<string, readonly PlacedHost[]>,
  report: Report,
  warn: Report,
): void {
  const count = (counts: (host: PlacedHost) => boolean): [string, number][] =>
    [...rooms].map(([room, hosts]) => [room, hosts.filter(counts).length]);
  const controllers = count(({ roles }) => roles.includes("controller"));
  const [fewer, more] = controllers.map(([, each]) => each).sort((a, b) => a - b) as [
    number,
    number,
  ];
  // One more is the way to exchange a controller.
  const note = fewer > 0 && more === fewer + 1 ? warn : report;
  if (fewer === 0 || more > fewer)
    note(
      "hosts",
      `expected as many controllers in one room as in the other, got ${controllers.map(([room, each]) => `${each} in ${room}`).join(" and ")}`,
      "give the role to one or two hosts in each, or the cloud stops with the larger room",
    );
  for (const [room, each] of count((host) => host.roles.includes("storage") && !leavesCeph(host)))
    if (each < COPIES_IN_A_ROOM)
      report(
        "hosts",
        `expected ${COPIES_IN_A_ROOM} or more storage hosts in ${room} beside drained ones, got ${each}`,
        "give the role to another host there",
      );
}
