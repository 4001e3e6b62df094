import { type Cloud, hostsWith } from "../../config";
import { libvirtOptions } from "../../openstack/nova-compute/disks";
import { computeSections } from "../../openstack/nova/groups";
import { type Facts, isReached } from "./facts";
import type { Finding, KeyOf } from "./judge";

/** Nova's modes in which a server sees the processor of the host on which it started. */
const OF_THE_HOST = ["host-model", "host-passthrough"];

/** A running server can't migrate to a host whose processor lacks a feature that it sees. Pure. */
export function judgeProcessors(cloud: Cloud, facts: Facts, keyOf: KeyOf): Finding[] {
  if (cloud.nova.virtType !== "kvm") return [];
  const hosts = hostsWith(cloud, "compute").flatMap((host) => {
    const answer = facts.hosts[host.name];
    return isReached(answer) && answer.processor ? [{ ...host, ...answer.processor }] : [];
  });
  const key = keyOf("config");
  const warning = (found: string, fix: string): Finding[] => [
    { check: "processor", level: "warning", key, found, fix },
  ];

  const [first] = hosts;
  const foreign = hosts.find(({ vendor }) => vendor !== first!.vendor);
  if (first && foreign)
    return warning(
      `servers can't migrate live between ${first.name} (${first.vendor}) and ${foreign.name} (${foreign.vendor})`,
      "put the hosts of each vendor into a compute group, or stop servers before you drain their host",
    );
  // Hundreds of hosts have a few kinds of processors.
  const kinds = new Map(hosts.map((host) => [host.flags.join(), host]));
  for (const host of hosts) {
    const options = { ...computeSections(cloud, host).libvirt, ...libvirtOptions(cloud, host) };
    if (!OF_THE_HOST.includes(String(options.cpu_mode ?? "host-model"))) continue;
    for (const other of kinds.values()) {
      const lacking = host.flags.filter((flag) => !other.flags.includes(flag));
      if (lacking.length === 0) continue;
      return warning(
        `servers of ${host.name} (${host.model}) may not migrate live to ${other.name} (${other.model}), which lacks ${lacking.slice(0, 5).join(", ")}${lacking.length > 5 ? " and more" : ""}`,
        "put them into a compute group with a cpuModel that all support (docs/groups.md)",
      );
    }
  }
  return [];
}
