import * as path from "node:path";
import { COPIES_IN_A_ROOM, hasWitness } from "../../config/rooms";
import { type Cloud, hostsWith, type Role } from "../../config";
import { hasOneController } from "../../config/availability";
import { usesSbd } from "../../config/fencing";
import { type Files, scriptFile } from "../../core/document";
import { lines } from "../../util/render";
import type { Target } from "../../core/service";
import type { Host } from "../../core/host";
import { type Attributes, primitive, section } from "./xml";

/** Pacemaker's fencing devices: each controller's BMC or hypervisor, and after it `fence_silent`. */

/** Pacemaker looks for agents in this folder. */
const SILENT_AGENT = "/usr/sbin/fence_silent";
const SILENT = "fence-silent";
const ROOM = "fence-room";
/** Several machines and their BMCs are silent together only if their room is lost, so this needs less time than for one. */
const ROOM_SECONDS = 5;
/** verify.sh queries the devices in it. */
export const CHECKED_DEVICES = "/etc/openstack-ha/fence-devices";

/** The controllers that have a fencing device. */
export function fenced(cloud: Cloud): Cloud["hosts"] {
  return hasOneController(cloud) || usesSbd(cloud) ? [] : hostsWith(cloud, "controller");
}

export function devicesXml({ cloud, hosts, peers: controllers }: Target): string[] {
  if (fenced(cloud).length === 0) return [];
  // Pacemaker tries again anyway, after the second level.
  const once = { pcmk_off_retries: 1, pcmk_reboot_retries: 1 };
  const devices = controllers.map(({ name, fencing }) => {
    const { agent, parameters } = fencing!;
    return stonith(cloud, `fence-${name}`, `${agent}_async`, {
      ...parameters,
      pcmk_host_list: name,
      ...once,
    });
  });
  const room = ({ failureDomain }: Host): Host[] => {
    const there = hosts.filter((each) => each.failureDomain === failureDomain);
    const having = (role: Role): Host[] => there.filter(({ roles }) => roles.includes(role));
    return [...having("controller"), ...having("storage").slice(0, COPIES_IN_A_ROOM)];
  };
  return [
    ...devices,
    silentDevice(cloud, SILENT, cloud.fencing.silenceSeconds, controllers, (host) => [host]),
    ...(hasWitness(cloud) ? [silentDevice(cloud, ROOM, ROOM_SECONDS, controllers, room)] : []),
  ];
}

/** For a controller whose BMC died with it. A BMC that answers has power, so its host may run. */
function silentDevice(
  cloud: Cloud,
  id: string,
  seconds: number,
  controllers: readonly Host[],
  silentWith: (controller: Host) => Host[],
): string {
  const addressesOf = ({
    addresses: { api, management, storage },
    fencing,
    roles,
  }: Host): string[] =>
    [management, storage, roles.includes("controller") ? api : [], fencing?.address ?? []].flat();
  const addresses = controllers.map(
    (host) => `${host.name}:${[...new Set(silentWith(host).flatMap(addressesOf))].join(",")}`,
  );
  const computes = controllers.filter(({ roles }) => roles.includes("compute"));
  return stonith(cloud, id, path.basename(SILENT_AGENT), {
    pcmk_host_map: addresses.join(";"),
    seconds,
    ...(computes.length > 0 && { with_servers: computes.map(({ name }) => name).join() }),
  });
}

/** It starts without a query to the BMC: a failover would wait for the answer, and a failed start would outlast the BMC's fault. */
function stonith(cloud: Cloud, id: string, agent: string, parameters: Attributes): string {
  const timeout = `${60 * cloud.timeFactor}s`;
  return primitive(
    id,
    { class: "stonith", type: agent },
    { ...parameters, pcmk_monitor_action: "metadata" },
    ["start", "stop"].map((name) => ({ name, interval: "0s", timeout })),
  );
}

/** The <fencing-topology> section: a level comes only after the one before has failed. In a lost room, no BMC is worth the wait. */
export function topologyXml(cloud: Cloud): string {
  const levels = fenced(cloud).flatMap(({ name }) =>
    [...(hasWitness(cloud) ? [ROOM] : []), `fence-${name}`, SILENT].map(
      (device, i) =>
        `  <fencing-level id="fence-${name}-${i + 1}" target="${name}" index="${i + 1}" devices="${device}"/>`,
    ),
  );
  return section("fencing-topology", levels);
}

/** The hosts whose device a controller's health check queries. BMCs are slow, so those of compute hosts are left to the precheck. */
export function checkedHosts({ cloud, hosts, services }: Target): Host[] {
  const evacuates = services.some(({ name }) => name === "instance-ha");
  return hosts.filter(({ bmc, fencing, roles, state }) => {
    if (!fencing || state === "absent") return false;
    if (roles.includes("controller")) return !usesSbd(cloud);
    return evacuates && roles.includes("compute") && !bmc;
  });
}

export function deviceFiles(target: Target): Files {
  const others = checkedHosts(target).filter(({ name }) => name !== target.host.name);
  const checked = others.map(({ addresses, fencing, name }) => {
    const { agent, parameters } = fencing!;
    const input = Object.entries(parameters).map(([key, value]) => `${key}=${value}`);
    const content = lines(`${addresses.management} ${agent}`, ...input, "action=status");
    return [`${CHECKED_DEVICES}/${name}`, { content }] as const;
  });
  const wrapper = { content: scriptFile("pacemaker/fence_async"), mode: "0755" };
  const agents = target.peers.flatMap(({ fencing }) => fencing?.agent ?? []);
  return {
    ...Object.fromEntries(agents.map((agent) => [`/usr/sbin/${agent}_async`, wrapper])),
    [SILENT_AGENT]: { content: scriptFile("pacemaker/fence_silent"), mode: "0755" },
    ...Object.fromEntries(checked),
    ...Object.fromEntries(
      target.hosts.flatMap(({ fencing }) => Object.entries(fencing?.files ?? {})),
    ),
  };
}
