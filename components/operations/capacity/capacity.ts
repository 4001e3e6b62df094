import { type Cloud, hostsWith } from "../../config";
import { CLOSED } from "../../config/restore";
import { roomsOf } from "../../config/rooms";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { jobFiles, timersOf } from "../../core/jobs";
import { noticed } from "../../core/operations";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { usesTls } from "../../core/tls-stages";
import { localUrl } from "../../core/url";
import { disksByHost } from "../../openstack/nova-compute/disks";
import { matchesProperties } from "../../openstack/nova/groups";
import { CAPACITY, moverAccess } from "../../openstack/nova/moves";
import { others } from "../../secrets/versions";
import { PYTHON_TRUST, TRUST_CONTROLLERS } from "../../security/identities";
import { CONFINED } from "../../security/sandbox";
import { launcher, programUnit, secret, unitPath } from "../../util/render";
import { PORT as PROMETHEUS_PORT } from "../prometheus/operations";
import { SERVER_BACKUP } from "../server-backup/server-backup";

const NAME = "capacity";
const UNIT = `openstack-ha-${NAME}`;
const CODE = `/usr/local/lib/openstack-ha/${NAME}`;
const CONF = `/etc/openstack-ha/${NAME}.json`;
const MODULES = "balance failures model mover report reserve specs tables".split(" ");
const TIMERS = timersOf("balance");

/** `up` renews the first while it runs. A balancing holds the second. */
export const UP_NOTE = `/run/${UNIT}.up`;
export const BALANCE_LOCK = `/run/${UNIT}.lock`;

const check: Check = () => ({
  params: { units: [`${UNIT}.service`, ...TIMERS], urls: [] },
  verify: "lib/verify-api.sh",
});

/** One model of hosts and servers, for the reserve, evacuations, `./cloud capacity` and `./cloud balance` (docs/decisions/0078). */
export const capacity: Service = {
  name: NAME,
  layer: "operations",
  roles: ["controller"],
  needsCompute: true,
  mode: "active/active",
  manager: "systemd",
  why: "tells its host's scheduler whether a server leaves room for a failure. The controller with the internal VIP balances the hosts",
  whenItDies: "systemd restarts it. Meanwhile that scheduler doesn't keep the reserve",
  health: "its unit and its timer run",
  memoryMiB: 30,
  operations: {
    notices: { script: "capacity/notices.sh" },
    alerts: [
      {
        name: "NoRoomForFailure",
        ...noticed("reserve"),
        // A host's reboot is shorter.
        minutes: 30,
        severity: "warning",
        cause:
          "A compute host is down, disabled or gone, the cloud was full before it had a reserve, or a request went unchecked.",
        remedy: "`./cloud capacity` names the servers that would stay down.",
      },
    ],
  },
  packages: ["python3-openstacksdk", "python3-pymysql"],
  ownUnits: [`${UNIT}.service`, ...TIMERS],
  ports: [],
  impacts: [
    {
      files: [`${CODE}/*`, CAPACITY, CONF, unitPath(UNIT)],
      how: "restarts",
      what: "the check of the reserve",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  needs: ["nova"],
  stages: {
    start: {
      content: (target) => {
        const { cloud, host } = target;
        const trust = Object.entries(PYTHON_TRUST).map((pair) => pair.join("="));
        const own = {
          ...files(target),
          [CAPACITY]: launcher("env", ...trust, `${CODE}/capacity.py`, CONF),
        };
        return {
          ...withParams(check(cloud, host), { files: Object.keys(own), timers: TIMERS }),
          files: {
            ...own,
            ...jobFiles(target, {
              name: "balance",
              description: "Even out the compute hosts, if capacity.balance is set",
              when: ["OnActiveSec=2min", "OnUnitInactiveSec=2min"],
              command: cloud.capacity.balance ? `${CAPACITY} due` : "/bin/true",
              options: ["TimeoutStartSec=12h"],
            }),
          },
          secrets: ["capacity-db", ...others(cloud, "capacity-db")],
          script: [
            "capacity/account.sh",
            "lib/start-timers.sh",
            "lib/restart-at-once.sh",
            "lib/start-own-units.sh",
          ],
        };
      },
    },
  },
};

function files(target: Target): ServiceFiles {
  const copy = (script: string): [string, ServiceFiles[string]] => [
    `${CODE}/${script.split("/").at(-1)!}`,
    { content: scriptFile(script) },
  ];
  return {
    [`${CODE}/capacity.py`]: { content: scriptFile("capacity/job/capacity.py"), mode: "0755" },
    ...Object.fromEntries(
      [...MODULES.map((name) => `capacity/job/${name}.py`), "nova/move_servers.py"].map(copy),
    ),
    // Root runs what it names, so the account nova only reads it.
    [CONF]: { content: sortedJson(configOf(target)), group: "nova", mode: "0640" },
    [unitPath(UNIT)]: {
      content: programUnit(
        "Keep room for the servers of a failed host",
        `${CODE}/capacity.py ${CONF} serve`,
        ...["User=nova", `RuntimeDirectory=${UNIT}`, "RuntimeDirectoryMode=0700", ...CONFINED],
      ),
    },
  };
}

/** The failure domains with several compute hosts, unless one has all. */
function domainsOf(cloud: Cloud): Record<string, string[]> {
  const hosts = hostsWith(cloud, "compute");
  return Object.fromEntries(
    [...Map.groupBy(hosts, ({ failureDomain }) => failureDomain)]
      .filter(([, own]) => own.length > 1 && own.length < hosts.length)
      .map(([name, own]) => [name, own.map((host) => host.name)]),
  );
}

function configOf({ cloud, host }: Target): object {
  const { computeGroups, monitoring } = cloud;
  const devices = computeGroups.flatMap(({ pciDevices }) => pciDevices);
  return {
    active: hostsWith(cloud, "compute").flatMap(({ name, state }) =>
      state === "active" ? name : [],
    ),
    aliases: Object.fromEntries(devices.map(({ alias, id }) => [alias, id])),
    backups: cloud.serverBackups ? SERVER_BACKUP : null,
    balance_lock: BALANCE_LOCK,
    closed: CLOSED,
    database: {
      host: cloud.vips.internal,
      password: secret("capacity-db"),
      user: NAME,
      ...(usesTls(cloud) && { ssl: { ca: TRUST_CONTROLLERS } }),
    },
    disks: disksByHost(cloud),
    domains: domainsOf(cloud),
    down_seconds: Number(cloud.config["nova.conf"]?.DEFAULT?.service_down_time ?? 60),
    isolates: computeGroups.some(({ exclusive }) => exclusive),
    matches_properties: matchesProperties(cloud),
    moves: moverAccess(cloud),
    password: secret("nova"),
    prometheus:
      monitoring.enabled && monitoring.prometheus
        ? localUrl(cloud, host, PROMETHEUS_PORT, "/api/v1/query")
        : null,
    rooms: roomsOf(cloud).map((room) => room.map(({ name }) => name)),
    rounds_note: `/run/${UNIT}.rounds`,
    // scripts/lib/patches/nova_reserve.py has it too.
    socket: `/run/${UNIT}/socket`,
    spare_hosts: cloud.capacity.spareHosts,
    time_factor: cloud.timeFactor,
    up_note: UP_NOTE,
    vip: cloud.vips.internal,
  };
}
