import type { OpenStack } from "../access/openstack";
import { type Cloud, presentHosts } from "../config";
import { plural } from "../util/text";
import { askAny, type KnownHost } from "./host-life";

/** The hosts that leave the cloud without a drain. */
export function deadHosts(
  known: readonly KnownHost[],
  { hosts }: Pick<Cloud, "hosts">,
): KnownHost[] {
  return known.filter(
    ({ name, state }) => state === "absent" && !hosts.some((host) => host.name === name),
  );
}

/** Reasons not to remove one of them now. */
export async function removalObjections(
  cloud: Cloud,
  { name, roles }: KnownHost,
  login: () => Promise<OpenStack>,
): Promise<string[]> {
  return [
    ...(roles.includes("compute") ? await serversLeft(await login(), name) : []),
    ...(roles.includes("storage") ? await dataLeft(cloud, name) : []),
  ];
}

async function serversLeft(api: OpenStack, host: string): Promise<string[]> {
  const { length } = await api.get<unknown[]>(
    "compute",
    `/servers?all_tenants=1&host=${host}`,
    "servers",
  );
  if (length === 0) return [];
  const query = `/os-services?binary=nova-compute&host=${host}`;
  const [service] = await api.get<{ forced_down: boolean; disabled_reason: string | null }[]>(
    "compute",
    query,
    "services",
  );
  // Nova's step then checks that the host is off, and evacuates it.
  // Instance HA's own mark is no proof: it switches a host on again.
  if (service?.forced_down && !service.disabled_reason?.includes("openstack-ha")) return [];
  return [
    `Nova has ${plural(length, "server")} on ${host}. Fix: if it is dead, cut its power and run \`openstack compute service set --disable --down ${host} nova-compute\`. Otherwise put it back, and drain it`,
  ];
}

async function dataLeft({ hosts, stack }: Cloud, host: string): Promise<string[]> {
  const ceph = async (command: string): Promise<unknown> =>
    JSON.parse(
      await askAny(
        presentHosts(hosts),
        "storage",
        stack,
        `timeout 20 ceph --format json ${command}`,
      ),
    );
  const { nodes } = (await ceph("osd tree up")) as {
    nodes: { name: string; children?: number[] }[];
  };
  if (nodes.some(({ name, children = [] }) => name === host && children.length > 0))
    return [
      `${host} is absent, but its OSDs run. Fix: put it back, and run \`./cloud host drain ${host}\``,
    ];
  const { pgmap } = (await ceph("status")) as {
    pgmap: { pgs_by_state?: { state_name: string }[]; unfound_objects?: number };
  };
  const areActive = pgmap.pgs_by_state?.every(({ state_name: state }) =>
    state.startsWith("active"),
  );
  return areActive && !pgmap.unfound_objects
    ? []
    : [
        `some of Ceph's data is not available, and ${host} may have the only copy. Fix: bring back the other storage hosts first`,
      ];
}
