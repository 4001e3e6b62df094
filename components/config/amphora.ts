import type { Candidate, Report } from "./rules";

/** A failover builds the new amphora before it deletes the old one, and no two of them may share a host. */
export const HOSTS_FOR_PAIRS = 3;

export function checkAmphora(
  { allHosts, hosts, settings: { octavia, services } }: Candidate,
  report: Report,
  warn: Report,
): void {
  if (!octavia || !services) return;
  if (!octavia.amphora) {
    if (octavia.defaultProvider === "amphora")
      report("octavia.defaultProvider", "the cloud has no amphorae", "set octavia.amphora to true");
    return;
  }
  const missing = (["barbican", "octavia"] as const).filter((name) => !services.includes(name));
  if (missing.length > 0)
    report(
      "octavia.amphora",
      "it needs Octavia, and Barbican for users' certificates",
      `add ${missing.join(" and ")} to services`,
      { unfinished: true },
    );
  const count = hosts.filter(({ roles }) => roles.includes("compute")).length;
  if (allHosts && count === HOSTS_FOR_PAIRS - 1)
    warn(
      "octavia.amphora",
      `with ${count} compute hosts, both amphorae of a load balancer can be on the same one`,
      "add a compute host",
    );
}
