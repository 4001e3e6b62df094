import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { hasWitness, roomsOf, voters } from "../../config/rooms";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { inClear, type Service, type ServiceFiles, type Target, tcp } from "../../core/service";
import { tunnelEndpoint } from "../../hosts/peers";
import { monitors } from "../../shared/ceph-client/ceph-client";
import { programUnit, unitPath, URGENT } from "../../util/render";

/** A host that is cut off goes silent, and reboots if its servers have started elsewhere (docs/decisions/0075). */

export const SELF_FENCING_PORT = 8408;
const NAME = "openstack-ha-self-fencing";
const FOLDER = "/usr/local/lib/openstack-ha/self-fencing";
const PROGRAM = `${FOLDER}/self_fencing.py`;
const BLOCKLIST = `${FOLDER}/blocklist.py`;
const CONF = "/etc/openstack-ha/self-fencing.json";
/** CONF is read again when it changes. */
const FILES = [BLOCKLIST, PROGRAM, unitPath(NAME)];

/** The least `instanceHa.silentSeconds`. A switch that fails over needs 1 to 2 s. */
const SECONDS = 8;

/** Whether the majority can take over from a host that it can't switch off. */
export const cutsOff = (cloud: Cloud): boolean => hasWitness(cloud);

const check: Check = () => ({
  params: { units: [`${NAME}.service`], urls: [] },
  verify: "lib/verify-api.sh",
});

export const selfFencing: Service = {
  name: "self-fencing",
  layer: "openstack",
  roles: ["controller", "compute", "network"],
  needsCompute: true,
  rare: true,
  when: cutsOff,
  mode: "per host",
  // A reinstalled host reaches Ceph only after this has answered.
  unbundled: true,
  manager: "systemd",
  why: "silences a host that reaches no majority, and reboots it if its servers (VMs) have started elsewhere",
  whenItDies: "systemd restarts it. Ceph's blocklist protects the disks without it",
  health: "its unit runs",
  memoryMiB: 10,
  operations: { notices: { script: "self-fencing/notices.sh" } },
  // For instance HA.
  inCeph: {
    application: "rbd",
    pools: [],
    capabilities: { mon: "allow r, allow command 'osd blocklist'" },
  },
  packages: ["fping"],
  ownUnits: [`${NAME}.service`],
  ports: [
    tcp(
      SELF_FENCING_PORT,
      "whether a host has had a clean start",
      inClear("it takes no input, and only says whether servers run on the host"),
    ),
  ],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the host's watch over the majority",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    start: {
      content: (target) => ({
        ...withParams(check(target.cloud, target.host), { files: FILES }),
        files: files(target),
        script: ["lib/restart-at-once.sh", "lib/start-own-units.sh"],
      }),
    },
  },
};

interface Group {
  readonly addresses: readonly string[];
  /** So many of them have to answer. */
  readonly least: number;
}

const majority = (hosts: readonly HostConfig[], network: "management" | "storage"): Group => ({
  addresses: hosts.map(({ addresses }) => addresses[network]),
  least: Math.floor(hosts.length / 2) + 1,
});

/** What else shows a host that it isn't cut off. A gateway needs no storage network, so it looks for one in the other room. */
function others({ cloud, host }: Target): Group[] {
  if (host.roles.includes("compute")) return [majority(monitors(cloud.hosts), "storage")];
  const far = roomsOf(cloud).find(([first]) => first!.failureDomain !== host.failureDomain) ?? [];
  const addresses = hostsWith({ hosts: far }, "network").map(
    (each) => tunnelEndpoint(cloud, each).address,
  );
  return addresses.length > 0 && host.roles.includes("network") ? [{ addresses, least: 1 }] : [];
}

function files(target: Target): ServiceFiles {
  const { cloud, host } = target;
  const has = (role: HostConfig["roles"][number]): boolean => host.roles.includes(role);
  const config = {
    has_switch: has("compute") || has("network"),
    listen: [host.addresses.management, SELF_FENCING_PORT],
    others: others(target),
    seconds: SECONDS * cloud.timeFactor,
    storage: has("compute") ? host.addresses.storage : null,
    vips: has("controller") ? [...new Set([cloud.vips.internal, cloud.vips.public])] : [],
    voters: majority(voters(cloud), "management"),
  };
  return {
    [BLOCKLIST]: { content: scriptFile("instance-ha/blocklist.py") },
    [CONF]: { content: sortedJson(config) },
    [PROGRAM]: { content: scriptFile("self-fencing/self_fencing.py"), mode: "0755" },
    [unitPath(NAME)]: {
      content: programUnit("Silence this host while it is cut off", `${PROGRAM} ${CONF}`, URGENT),
    },
  };
}
