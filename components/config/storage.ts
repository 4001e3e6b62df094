import type { Candidate, Report } from "./rules";

/** Ceph needs a place for each copy among the storage hosts that aren't drained. */
export function checkPlacement(
  { settings: { ceph }, hosts, allHosts }: Candidate,
  report: Report,
): void {
  const all = hosts.filter(({ roles }) => roles.includes("storage"));
  // Other rules report too few hosts, and a drained host with other roles.
  if (!ceph || !allHosts || all.length < ceph.replicas) return;
  // checkRooms counts them for each room.
  if (hosts.some(({ roles }) => roles.includes("witness"))) return;
  const drained = all.filter(leavesCeph);
  const left = all.filter((host) => !drained.includes(host));
  const active = left.filter(({ state }) => state !== "absent").length;
  // With fewer than three hosts, one monitor would be left.
  const least = Math.max(ceph.replicas, all.length < 3 ? 1 : 3);
  const racks = new Set(left.map(({ failureDomain, name }) => failureDomain ?? name));
  if (drained[0] && (left.length < least || 2 * active <= left.length)) {
    report(
      `hosts[${drained[0].index}].${drained[0].retired?.includes("storage") ? "retired" : "state"}`,
      `expected ${least} or more active storage hosts beside the drained ones, got ${active}`,
      drained[0].retired?.includes("storage")
        ? "add a storage host, or let this one keep the role"
        : "add a storage host, or set it to active",
    );
  } else if (ceph.failureDomain === "rack" && racks.size < ceph.replicas) {
    report(
      "ceph.failureDomain",
      `${ceph.replicas} copies need storage hosts in ${ceph.replicas} failure domains, and they are in ${[...racks].join(", ")}`,
      "add a storage host in another one, or use host. For two rooms, see docs/two-rooms.md",
    );
  }
}

/** Whether other hosts can take over all that this one does. */
export function isRemovable({ roles }: { readonly roles: readonly string[] }): boolean {
  return roles.every((role) => role === "compute" || role === "storage");
}

interface Stated {
  readonly roles: readonly string[];
  readonly retired?: readonly string[] | undefined;
  readonly state?: string;
}

/** A drained controller or network host gives up only its servers. */
export function isLeaving(host: Stated): boolean {
  return host.state === "drained" && isRemovable(host);
}

/** Whether Ceph moves its data away. A host that retires only from compute counts as drained, and keeps its data. */
export function leavesCeph(host: Stated): boolean {
  const { retired = [] } = host;
  return retired.includes("storage") || (isLeaving(host) && !retired.includes("compute"));
}

/** Whether no role has work for it once its steps have run. */
export function isEmptied(host: Stated): boolean {
  return host.roles.every((role) =>
    role === "storage" ? leavesCeph(host) : role === "compute" && host.state === "drained",
  );
}
