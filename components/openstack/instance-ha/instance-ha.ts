import { hostsWith } from "../../config";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { programUnit, secret, unitPath } from "../../core/render";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { fencingSeconds } from "../../hosts/fencing";
import { monitors } from "../../shared/ceph-client/ceph-client";
import { disksByHost } from "../nova-compute/disks";
import { keystoneUrl } from "../oslo";

const NAME = "openstack-ha-instances";
const PROGRAM = "/usr/local/lib/openstack-ha/instance-ha.py";
const CONF = "/etc/openstack-ha/instance-ha.json";
/** CONF is read again when it changes. */
const FILES = [PROGRAM, unitPath(NAME)];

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
  mode: "active/active",
  manager: "systemd",
  why: "starts the servers (VMs) of a dead compute host on others. The controller with the internal VIP does it",
  whenItDies: "systemd restarts it, or the next controller with the VIP continues",
  health: "its unit runs",
  memoryMiB: 50,
  packages: ["fping", "python3-openstacksdk"],
  ownUnits: [`${NAME}.service`],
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
    configure: { content: (target) => ({ files: files(target) }) },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES }),
        script: "lib/start-units.sh",
      }),
    },
  },
};

function files({ cloud, hosts }: Target): ServiceFiles {
  // One without a BMC can't be fenced.
  const watched = hosts.flatMap(({ addresses, fencing, name, roles, state }) => {
    if (!fencing || !roles.includes("compute") || state !== "active") return [];
    const { agent, parameters } = fencing;
    const { management, storage, tunnel } = addresses;
    const fence = { agent, parameters, seconds: fencingSeconds(cloud) };
    return [[name, { addresses: [management, storage], fence, storage, tunnel }] as const];
  });
  const config = {
    cloud: {
      auth: {
        auth_url: keystoneUrl(cloud, "internal"),
        password: secret("nova"),
        project_domain_name: "Default",
        project_name: "service",
        user_domain_name: "Default",
        username: "nova",
      },
      interface: "internal",
      region_name: cloud.region,
    },
    disks: disksByHost(cloud),
    gateways: hostsWith(cloud, "network")
      .filter(({ state }) => state !== "absent")
      .map(({ addresses }) => addresses.tunnel),
    hosts: Object.fromEntries(watched),
    monitors: monitors(cloud.hosts).map(({ addresses }) => addresses.storage),
    silent_seconds: cloud.instanceHa.silentSeconds * cloud.timeFactor,
    tunnel_network: cloud.networks.tunnel.cidr,
    vip: cloud.vips.internal,
  };
  return {
    [PROGRAM]: { content: scriptFile("instance-ha/instance-ha.py"), mode: "0755" },
    [CONF]: { content: sortedJson(config), mode: "0600" },
    [unitPath(NAME)]: { content: programUnit("Evacuate dead compute hosts", `${PROGRAM} ${CONF}`) },
  };
}
