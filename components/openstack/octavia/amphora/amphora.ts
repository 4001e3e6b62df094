import {
  type Cloud,
  type HostConfig,
  hostStep,
  hostsWith,
  imageName,
  inClear,
  lines,
  noticed,
  programPath,
  pythonProgram,
  sandboxedUnit,
  script,
  scriptFile,
  secretVersion,
  type Service,
  udp,
  unitPath,
} from "../../toolkit";
import { image } from "./image";
import {
  AGENT_PORT,
  CERTIFICATES,
  flavorOf,
  HEARTBEAT_PORT,
  patienceOf,
  STOP_SECONDS,
} from "./settings";

/** Load balancers in servers (docs/load-balancers.md). It is made only of what `openstack-ha/extend` exports. */

export const FOLDER = "/usr/local/lib/openstack-ha/amphora";
const CONF = "/etc/octavia/octavia.conf";
/** start.sh writes these two. */
const IDS = "/etc/octavia/amphora-ids.conf";
const PORT_FILE = "/etc/octavia/amphora-port";
/** What amphorae get only when they are built. */
const RECIPE = "/etc/octavia/recipe-of-amphorae";
const INTERFACE = "o-hm0";
const PORT_UNIT = "openstack-ha-amphora-port";
const REPAIR = "openstack-ha-amphora-repair";
const DAEMONS = ["octavia-health-manager", "octavia-worker"] as const;

const own = (name: string): string => `octavia/amphora/${name}`;

const controllersOf = (cloud: Cloud): readonly HostConfig[] => hostsWith(cloud, "controller");

function daemon(cloud: Cloud, name: string, ...options: string[]): string {
  const command = `${programPath(cloud, name)} --config-file ${CONF} --config-file ${IDS} --log-file /var/log/octavia/${name}.log`;
  return sandboxedUnit(cloud, { account: "octavia", command, name }, ...options).replace(
    "After=network.target",
    `$& ${PORT_UNIT}.service`,
  );
}

export const amphora: Service = hostStep({
  name: "amphora",
  inRelease: {
    health: "its daemons run, and its port on the amphorae's network is up",
    whenItDies:
      "load balancers keep working. The other controllers take over, and a change that it was working on fails",
  },
  why: "builds the servers of load balancers that end TLS, hears their heartbeats, and replaces dead ones",
  roles: ["controller"],
  when: (cloud) => cloud.octavia.amphora,
  needs: ["octavia", "nova", "neutron", "ovn-chassis", "controller-chassis"],
  memoryMiB: 500,
  // For the commands that `status` suggests.
  packages: ["python3-octaviaclient"],
  image,
  ports: [
    {
      ...udp(
        HEARTBEAT_PORT,
        "heartbeats of amphorae",
        inClear("they are signed, and hold only counters"),
      ),
      only: { interface: INTERFACE, answers: [AGENT_PORT] },
    },
  ],
  reads: { octavia: [CONF, IDS, PORT_FILE, `${CERTIFICATES}-client.pem`] },
  files: {
    ...Object.fromEntries(
      ["balancers", "prepare", "repair", "roll"].map((name) => [
        `${FOLDER}/${name}.py`,
        (cloud: Cloud) => pythonProgram(cloud, own(`${name}.py`)),
      ]),
    ),
    ...Object.fromEntries(
      ["due", "port"].map((name) => [
        `${FOLDER}/${name}.sh`,
        () => ({ content: scriptFile(own(`${name}.sh`)), mode: "0755" }),
      ]),
    ),
    [`${FOLDER}/amphorae.sql`]: (cloud) =>
      scriptFile(own("amphorae.sql")).replace("@silence", String(60 * cloud.timeFactor)),
    [unitPath("octavia-health-manager")]: (cloud) =>
      daemon(
        cloud,
        "octavia-health-manager",
        // It would wait for ever for a child that the same signal has ended.
        "KillMode=mixed",
      ),
    [unitPath("octavia-worker")]: (cloud) =>
      daemon(cloud, "octavia-worker", "KillMode=mixed", `TimeoutStopSec=${STOP_SECONDS + 10}`),
    [unitPath(PORT_UNIT)]: () =>
      lines(
        "[Unit]",
        "Description=This controller's port on the amphorae's network",
        "After=ovs-vswitchd.service ovn-controller.service",
        "PartOf=ovs-vswitchd.service",
        "StartLimitIntervalSec=0",
        "",
        "[Service]",
        "Type=oneshot",
        "RemainAfterExit=yes",
        `ExecStart=${FOLDER}/port.sh ${INTERFACE} ${PORT_FILE}`,
        `ExecStop=-/usr/bin/ovs-vsctl --timeout 10 --if-exists del-port ${INTERFACE}`,
        "Restart=on-failure",
        "RestartSec=1",
        "",
        "[Install]",
        "WantedBy=multi-user.target ovs-vswitchd.service",
      ),
    [unitPath(REPAIR)]: (cloud) =>
      lines(
        "[Unit]",
        "Description=Replace dead amphorae",
        "",
        "[Service]",
        "Type=oneshot",
        "User=octavia",
        "Environment=REQUESTS_CA_BUNDLE=/etc/ssl/certs",
        `ExecCondition=+${FOLDER}/due.sh ${cloud.vips.internal}`,
        // An API that is down has a check of its own.
        `ExecStart=-${FOLDER}/repair.py`,
        `TimeoutStartSec=${300 * cloud.timeFactor}`,
      ),
    [`/etc/systemd/system/${REPAIR}.timer`]: (cloud) =>
      lines(
        "[Timer]",
        "OnActiveSec=60",
        `OnUnitInactiveSec=${20 * cloud.timeFactor}`,
        "AccuracySec=1",
        "",
        "[Install]",
        "WantedBy=timers.target",
      ),
  },
  params: (cloud) => ({
    controllers: controllersOf(cloud).map(({ name }) => name),
    flavor: [flavorOf(cloud), String(cloud.octavia.vcpus), String(cloud.octavia.memoryMiB)],
    ids: IDS,
    interface: INTERFACE,
    port: PORT_FILE,
    programs: FOLDER,
  }),
  script: script(__dirname, "start.sh"),
  check: script(__dirname, "verify.sh"),
  units: [PORT_UNIT, ...DAEMONS, `${REPAIR}.timer`],
  watched: Object.fromEntries(DAEMONS.map((name) => [name, 60])),
  notice: `nobody: the worker gets ${STOP_SECONDS / 60} minutes to end its jobs`,
  notices: script(__dirname, "notices.sh"),
  alerts: [
    {
      name: "AmphoraeNeedAttention",
      ...noticed("amphorae"),
      minutes: 15,
      severity: "warning",
      cause:
        "A load balancer lacks a working amphora and the cloud hasn't replaced it, or an amphora's certificate wasn't renewed.",
      remedy: "Do what `./cloud status` says. `./cloud logs HOST amphora` has the reason.",
    },
  ],
  finish: {
    script: script(__dirname, "roll.sh"),
    files: { [RECIPE]: recipe },
    params: (cloud, host) => ({
      is_first: controllersOf(cloud).find(({ state }) => state !== "absent")?.name === host.name,
      programs: FOLDER,
      recipe: RECIPE,
      seconds: 1200 * patienceOf(cloud),
      // What amphorae can learn while they run.
      settings: [
        `key ${secretVersion(cloud, "amphora-heartbeat")}`,
        ...controllersOf(cloud).map(({ name }) => name),
      ],
    }),
    minutes: 48 * 60,
    restarts: {
      files: [RECIPE],
      what: "each load balancer with amphorae",
      notice:
        "its amphorae are replaced, one load balancer after the other. Its open connections end, and new ones wait for seconds",
      apiCallsMayFail: true,
    },
  },
  undo: {
    script: script(__dirname, "undo.sh"),
    notice:
      "users of load balancers with amphorae: those keep working, but can't be created, changed, repaired or deleted",
  },
});

function recipe(cloud: Cloud): string {
  const { generation, rotation } = cloud.security;
  return lines(
    `image: ${imageName(image(cloud))}`,
    `flavor: ${flavorOf(cloud)}`,
    `CAs of the seed: ${generation}${rotation ? ` and ${generation + 1}` : ""}`,
  );
}
