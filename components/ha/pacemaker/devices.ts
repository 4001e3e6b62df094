import * as path from "node:path";
import { type Cloud, hostsWith } from "../../config";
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
/** verify.sh queries the devices in it. */
export const CHECKED_DEVICES = "/etc/openstack-ha/fence-devices";

/** The controllers that have a fencing device. */
export function fenced(cloud: Cloud): Cloud["hosts"] {
  return hasOneController(cloud) || usesSbd(cloud) ? [] : hostsWith(cloud, "controller");
}

export function devicesXml(cloud: Cloud, controllers: readonly Host[]): string[] {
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
  return [...devices, silentDevice(cloud, controllers)];
}

/** For a controller whose BMC died with it. A BMC that answers has power, so its host may run. */
function silentDevice(cloud: Cloud, controllers: readonly Host[]): string {
  const addresses = controllers.map(
    ({ addresses: { api, management, storage }, fencing, name }) =>
      `${name}:${[...new Set([management, storage, api, fencing!.address])].join(",")}`,
  );
  const computes = controllers.filter(({ roles }) => roles.includes("compute"));
  return stonith(cloud, SILENT, path.basename(SILENT_AGENT), {
    pcmk_host_map: addresses.join(";"),
    seconds: cloud.fencing.silenceSeconds,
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

/** The <fencing-topology> section: the second level comes only after the first has failed. */
export function topologyXml(cloud: Cloud): string {
  const levels = fenced(cloud).flatMap(({ name }) =>
    [`fence-${name}`, SILENT].map(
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
