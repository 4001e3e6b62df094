import { type Cloud, type HostConfig, hostsWith } from "../components/config";
import { isLvm } from "../components/config/backends";
import { COPIES_IN_A_ROOM, hasWitness, spreadOver, voters } from "../components/config/rooms";
import { hasCompute } from "../components/config/layout";
import { disksByHost } from "../components/openstack/nova-compute/disks";
import { monitors, storingHosts } from "../components/shared/ceph-client/ceph-client";
import { plural } from "../components/util/text";

/** What the loss of each failure domain does, while all other hosts run. Pure. */

export interface Loss {
  readonly domain: string;
  /** What stops for seconds, and goes on elsewhere. */
  readonly pauses: readonly string[];
  /** What stops for longer. */
  readonly stops: readonly string[];
  /** What is gone if its disks are. */
  readonly loses: readonly string[];
  /** Whether servers or users of other domains suffer, too, for more than seconds. */
  readonly isFatal: boolean;
}

type Effects = Partial<Omit<Loss, "domain">>;

/** How many of some hosts are in the domain, and how many are left. */
type Count = (hosts: readonly HostConfig[]) => Readonly<Record<"gone" | "left", number>>;

function ofControllers(cloud: Cloud, count: Count): Effects {
  const { gone, left } = count(hostsWith(cloud, "controller"));
  if (gone === 0) return {};
  const votes = count(voters(cloud));
  if (votes.left > votes.gone) return { pauses: ["the APIs"] };
  const stops = [`the APIs, because it has ${gone} of ${plural(gone + left, "controller")}`];
  if (left > 0) {
    if (cloud.fencing.method === "sbd") stops.push("the other controllers, which SBD resets");
    return { stops, isFatal: true };
  }
  const loses = [
    cloud.backup
      ? `the last ${plural(cloud.backup.everyHours, "hour")} of the databases`
      : "the databases, with all projects and the keys of encrypted volumes",
  ];
  if (hasCompute(cloud.hosts) && !cloud.ceph.enabled && !cloud.glance.folder) loses.push("images");
  return { stops, loses, isFatal: true };
}

function ofCeph({ ceph, hosts }: Cloud, count: Count): Effects {
  const { gone } = count(storingHosts(hosts));
  if (gone === 0) return {};
  const votes = count(monitors(hosts));
  const most = { host: ceph.replicas, rack: 1, room: COPIES_IN_A_ROOM };
  const copies = Math.min(gone, most[spreadOver({ ceph, hosts })]);
  const reasons = [
    ...(votes.left > votes.gone
      ? []
      : [`has ${votes.gone} of ${plural(votes.gone + votes.left, "monitor")}`]),
    ...(ceph.replicas - copies >= ceph.minReplicas
      ? []
      : [`can have ${copies === ceph.replicas ? "all" : `${copies} of ${ceph.replicas}`} copies`]),
  ];
  if (reasons.length === 0) return { pauses: ["disks in Ceph"] };
  return {
    stops: [`disks in Ceph, because it ${reasons.join(" and ")}`],
    // A disk is spread over all hosts.
    loses: copies === ceph.replicas ? ["data of most disks and images in Ceph"] : [],
    isFatal: true,
  };
}

function ofGateways(cloud: Cloud, count: Count): Effects {
  const { gone, left } = count(hostsWith(cloud, "network"));
  if (gone === 0) return {};
  const what = cloud.neutron.distributedFloatingIps
    ? "the way outside for servers without a floating IP"
    : "floating IPs and the routers' way outside";
  return left > 0 ? { pauses: [what] } : { stops: [what], isFatal: true };
}

function ofServers(cloud: Cloud, count: Count, canStart: boolean): Effects {
  const all = hostsWith(cloud, "compute");
  const { gone } = count(all);
  if (gone === 0) return {};
  const disks = disksByHost(cloud);
  const local = count(all.filter(({ name }) => !disks[name]!.startsWith("rbd:"))).gone;
  const move =
    canStart &&
    cloud.instanceHa.enabled &&
    count(all.filter(({ state }) => state === "active")).left > 0 &&
    // With more, instance-ha.py suspects the network.
    (hasWitness(cloud) || gone <= Math.max(1, all.length / 2));
  const fate = move
    ? hasWitness(cloud)
      ? "They start in the other room, unless they have a disk outside of Ceph or asked for this room's zone"
      : `They start elsewhere once their hosts are fenced${local > 0 ? ", unless they have a local disk" : ""}`
    : "They don't start elsewhere by themselves";
  return {
    stops: [
      ...(cloud.octavia.amphora && gone > 1 ? ["load balancers with both amphorae there"] : []),
      `servers (VMs) on ${gone} of ${plural(all.length, "compute host")}. ${fate}`,
    ],
    loses: local > 0 ? [`local disks of servers on ${plural(local, "host")}`] : [],
  };
}

function ofLvm(cloud: Cloud, count: Count): Effects {
  if (!cloud.volumeBackends.some(isLvm)) return {};
  const holders = hostsWith(cloud, "volume");
  const { gone } = count(holders.length > 0 ? holders : hostsWith(cloud, "controller"));
  const what = [`volumes of LVM on ${plural(gone, "host")}`];
  return gone > 0 ? { stops: what, loses: what } : {};
}

export function lossOf(cloud: Cloud, domain: string): Loss {
  const count: Count = (hosts) => {
    const gone = hosts.filter(({ failureDomain }) => failureDomain === domain).length;
    return { gone, left: hosts.length - gone };
  };
  const needed = [ofControllers(cloud, count), ofCeph(cloud, count)];
  const canStart = !needed.some(({ isFatal }) => isFatal);
  const all = [
    ...needed,
    ofGateways(cloud, count),
    ofLvm(cloud, count),
    ofServers(cloud, count, canStart),
  ];
  const of = (kind: "loses" | "pauses" | "stops"): string[] =>
    all.flatMap((each) => each[kind] ?? []);
  return {
    domain,
    pauses: of("pauses"),
    stops: of("stops"),
    loses: of("loses"),
    isFatal: all.some(({ isFatal }) => isFatal),
  };
}

export const domainsOf = ({ hosts }: Cloud): string[] =>
  [...new Set(hosts.map(({ failureDomain }) => failureDomain))].sort();
