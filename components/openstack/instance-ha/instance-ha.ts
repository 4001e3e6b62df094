import { hostsWith, type Cloud, type HostConfig } from "../../config";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { jobFiles, timersOf } from "../../core/jobs";
import { programUnit, unitPath } from "../../util/render";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { fencingSeconds } from "../../hosts/fencing";
import { TRUST_CONTROLLERS } from "../../security/identities";
import { offersTls } from "../../core/tls-stages";
import { keyOf, monitors } from "../../shared/ceph-client/ceph-client";
import { disksByHost } from "../nova-compute/disks";
import { CAPACITY } from "../nova/moves";
import { keystoneUrl, loginOf } from "../oslo";
import { hasOneController } from "../../config/availability";
import { usesSbd } from "../../config/fencing";
import type { Host } from "../../core/host";
import { cephBackends } from "../../config/backends";
import { roomsOf } from "../../config/rooms";
import { cutsOff, SELF_FENCING_PORT } from "../self-fencing/self-fencing";
import { operations } from "./operations";

const NAME = "openstack-ha-instances";
const PROGRAM = "/usr/local/lib/openstack-ha/instance-ha.py";
const CLUSTER_HOST = "/usr/local/lib/openstack-ha/cluster_host.py";
const MODULES = ["blocklist.py", "cut_off.py"];
const modulePath = (name: string): string => `/usr/local/lib/openstack-ha/${name}`;
const CONF = "/etc/openstack-ha/instance-ha.json";
/** CONF is read again when it changes. */
const FILES = [CLUSTER_HOST, ...MODULES.map(modulePath), PROGRAM, unitPath(NAME)];

const check: Check = () => ({
  params: { units: [`${NAME}.service`], urls: [] },
  verify: "lib/verify-api.sh",
});

/** Starts the servers of a dead compute host on other hosts. */
export const instanceHa: Service = {
  name: "instance-ha",
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  when: (cloud) => cloud.instanceHa.enabled,
  mode: "active/active",
  manager: "systemd",
  why: "starts the servers (VMs) of a dead compute host on others. The controller with the internal VIP does it",
  whenItDies: "systemd restarts it, or the next controller with the VIP continues",
  health: "its unit runs",
  memoryMiB: 50,
  operations,
  packages: ["fping", "python3-openstacksdk"],
  ownUnits: [`${NAME}.service`, ...timersOf("bmcs")],
  ports: [],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the watch over compute hosts",
      turns: true,
      notice: "nobody: it continues an evacuation",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["nova"],
  stages: {
    configure: { content: (target) => ({ files: { ...files(target), ...bmcJob(target) } }) },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES, timers: timersOf("bmcs") }),
        script: ["lib/start-timers.sh", "lib/start-units.sh"],
      }),
    },
  },
};

/** Hundreds of BMCs take too long for `status` to ask them itself. */
function bmcJob(target: Target): ServiceFiles {
  return jobFiles(target, {
    name: "bmcs",
    description: "Ask the BMCs of the compute hosts for their power",
    when: ["OnActiveSec=5min", "OnUnitInactiveSec=10min"],
    work: {
      service: "instance-ha-job",
      stage: "bmcs",
      scripts: ["lib/notices.sh", "instance-ha/bmcs.sh"],
      params: { conf: CONF, vip: target.cloud.vips.internal },
      timeout: 3600,
    },
  });
}

/** Whether Pacemaker fences this compute host. */
function isInCluster(cloud: Cloud, { roles }: HostConfig): boolean {
  return roles.includes("controller") && !hasOneController(cloud);
}

/** Lines for the unit of nova-compute. */
export function awaitEvacuation(cloud: Cloud, host: HostConfig): string[] {
  return cloud.instanceHa.enabled && isInCluster(cloud, host)
    ? [`ExecStartPre=+${CLUSTER_HOST} ${CONF} ${host.name}`]
    : [];
}

/** Undefined without a BMC. */
function howToFence(cloud: Cloud, host: Host): object | undefined {
  const seconds = fencingSeconds(cloud);
  if (!isInCluster(cloud, host))
    return (
      host.fencing && {
        fence: { agent: host.fencing.agent, parameters: host.fencing.parameters, seconds },
      }
    );
  const option = cloud.pacemaker.stonithAction === "off" ? "--fence" : "--reboot";
  // With SBD, Pacemaker would report success for a host that has left the cluster, and has no watchdog running.
  return {
    cluster: usesSbd(cloud)
      ? {}
      : { controllers: hostsWith(cloud, "controller").length, option, seconds },
  };
}

/** All hosts, because one may be drained or get another's address while it is on the blocklist. */
function cutOff(cloud: Cloud): object {
  const hosts = cloud.hosts.map(({ addresses: { management, storage }, name, roles }) => {
    return [name, { ask: roles.includes("compute") ? management : null, storage }] as const;
  });
  return {
    backends: cephBackends(cloud),
    hosts: Object.fromEntries(hosts),
    port: SELF_FENCING_PORT,
  };
}

function files({ cloud, hosts }: Target): ServiceFiles {
  const watched = hosts.flatMap((host) => {
    const how = howToFence(cloud, host);
    if (!how || !host.roles.includes("compute") || host.state !== "active") return [];
    const { management, storage, tunnel } = host.addresses;
    return [
      [
        host.name,
        { addresses: [...new Set([management, storage])], ...how, storage, tunnel },
      ] as const,
    ];
  });
  const config = {
    cloud: {
      auth: {
        auth_url: keystoneUrl(cloud, "internal"),
        ...loginOf(cloud, "nova"),
        project_domain_name: "Default",
        project_name: "service",
        user_domain_name: "Default",
      },
      interface: "internal",
      ...(offersTls(cloud) && { cacert: TRUST_CONTROLLERS }),
      region_name: cloud.region,
    },
    cut_off: cutsOff(cloud) ? cutOff(cloud) : null,
    disks: disksByHost(cloud),
    gateways: hostsWith(cloud, "network")
      .filter(({ state }) => state !== "absent")
      .map(({ addresses }) => addresses.tunnel),
    hosts: Object.fromEntries(watched),
    monitors:
      cloud.ceph.external?.monitors.map((each) => each.replace(/:\d+$/, "")) ??
      monitors(cloud.hosts).map(({ addresses }) => addresses.storage),
    planner: CAPACITY,
    rooms: roomsOf(cloud).map((room) => room.map(({ name }) => name)),
    silent_seconds: cloud.instanceHa.silentSeconds * cloud.timeFactor,
    tunnel_network: cloud.networks.tunnel.cidr,
    vip: cloud.vips.internal,
  };
  return {
    [PROGRAM]: { content: scriptFile("instance-ha/instance-ha.py"), mode: "0755" },
    [CLUSTER_HOST]: { content: scriptFile("instance-ha/cluster_host.py"), mode: "0755" },
    ...Object.fromEntries(
      MODULES.map((name) => [modulePath(name), { content: scriptFile(`instance-ha/${name}`) }]),
    ),
    ...(cutsOff(cloud) && keyOf("self-fencing", "root")),
    [CONF]: { content: sortedJson(config), mode: "0600" },
    [unitPath(NAME)]: { content: programUnit("Evacuate dead compute hosts", `${PROGRAM} ${CONF}`) },
  };
}
