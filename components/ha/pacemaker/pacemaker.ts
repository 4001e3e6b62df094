import { type Cloud, hostsWith } from "../../config";
import { type Check, scriptFile, type StepContent } from "../../core/document";
import { fencingSeconds } from "../../hosts/fencing";
import type { Host } from "../../core/host";
import {
  dropInPath,
  lines,
  programUnit,
  slowerPolling,
  secret,
  unitPath,
  URGENT,
} from "../../util/render";
import {
  encrypted,
  type Service,
  type ServiceFiles,
  type Target,
  tcp,
  udp,
} from "../../core/service";
import { url } from "../../core/url";
import { hasOneController } from "../../config/availability";
import { usesSbd } from "../../config/fencing";
import { resetSeconds, SBD_IMPACT, SBD_SCRIPTS, sbdFiles, sbdParams } from "../sbd/sbd";
import {
  CHECKED_DEVICES,
  checkedHosts,
  deviceFiles,
  devicesXml,
  fenced,
  topologyXml,
} from "./devices";
import { quorumDevice } from "../witness/witness";
import { operations } from "./operations";
import { type Attributes, attributes, meta, nvpairs, primitive, section } from "./xml";
import { singleConstraints, singleResources } from "./single";
import { hasOneVip } from "../../config/layout";

const WATCH = "/usr/local/lib/openstack-ha/watch-external.sh";
const WATCH_UNIT = unitPath("openstack-ha-external");
const WATCH_FILES = [WATCH, WATCH_UNIT];

/** The host is a clean member of a quorate cluster, fencing works, and nothing is failed on it. */
const check: Check = () => ({ verify: "pacemaker/verify.sh" });

/**
 * Corosync and Pacemaker on every controller, fencing by whatever switches the hosts' power, and what Pacemaker runs: the virtual IPs,
 * HAProxy and Galera.
 */
export const pacemaker: Service = {
  name: "pacemaker",
  layer: "ha",
  roles: ["controller"],
  mode: "active/active",
  manager: "systemd",
  why: "decides, with quorum and fencing, where the VIPs and the first database node run",
  whenItDies:
    "systemd restarts Pacemaker. If Corosync or the host dies, the other controllers fence the host and take over",
  health:
    "the host is in a cluster with quorum, nothing has failed there, the external network answers, and each controller can be fenced",
  memoryMiB: 150,
  operations,
  packages: [
    "corosync",
    "fence-agents-ipmilan",
    "fence-agents-redfish",
    "fence-agents-virsh",
    "fping",
    "ipmitool",
    "pacemaker",
    "pacemaker-cli-utils",
    "pcs",
    "resource-agents",
  ],
  // pcsd is not needed: it listens on the network and takes half a gigabyte of memory.
  disabled: ["pcsd-ruby.service", "pcsd.service"],
  units: ["corosync.service", "pacemaker.service"],
  // pacemakerd watches the other daemons of Pacemaker. The unit's CPU time says nothing: MariaDB runs in it.
  afterFencing: "pacemaker/fenced.sh",
  watched: { "pacemaker.service": { seconds: 10, command: ["crmadmin", "--pacemakerd"] } },
  ports: [
    udp(5405, "Corosync (knet)", encrypted("AES-256, the cluster's key")),
    { ...tcp(443, "Redfish, to the BMCs", encrypted("TLS, a password")), listens: false },
    { ...udp(623, "IPMI, to the BMCs", encrypted("AES, a password")), listens: false },
  ],
  impacts: [
    {
      files: ["/etc/corosync/authkey"],
      how: "reloads",
      what: "Corosync with another key",
      turns: false,
      notice: "nobody: all controllers change it together",
      apiCallsMayFail: false,
    },
    {
      files: ["/etc/corosync/corosync.conf"],
      how: "reloads",
      what: "Corosync",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
    {
      files: WATCH_FILES,
      how: "restarts",
      what: "the check of the external network",
      turns: true,
      notice: "nobody",
      apiCallsMayFail: false,
    },
    SBD_IMPACT,
  ],
  check,
  // It moves the VIPs away, and lets Galera leave in order.
  departure: { first: ["pacemaker.service", "corosync.service"], there: "pacemaker/depart.sh" },
  stages: {
    configure: {
      content: (target) => {
        const sbd = sbdFiles(target.cloud, target.host.name);
        return {
          ...sbd,
          directories: { [CHECKED_DEVICES]: { purge: true } },
          files: { ...pacemakerFiles(target), ...deviceFiles(target), ...sbd.files },
        };
      },
    },
    // A cluster with quorum and without resources.
    start: {
      // A reload makes every node read its files again: they have to be the new ones everywhere.
      afterAll: ["pacemaker.configure"],
      // A running cluster starts these as soon as the host is a member.
      after: ["haproxy.configure", "mariadb.configure", "restore.bootstrap"],
      content: ({ cloud, host }) => ({
        ...check(cloud, host),
        params: {
          ...sbdParams(cloud),
          members: hostsWith(cloud, "controller").map((host) => host.name),
          options: optionList(cloud),
          watch_files: WATCH_FILES,
        },
        script: [...SBD_SCRIPTS, "pacemaker/start.sh"],
        timeout: stepSeconds(cloud),
      }),
    },
    // Its resources.
    bootstrap: {
      // The cluster may rely on SBD only when it runs everywhere.
      afterAll: ["haproxy.configure", "mariadb.configure", "pacemaker.start"],
      content: bootstrapContent,
    },
  },
};

/** A switch to SBD or back restarts one controller after the other. */
function stepSeconds(cloud: Cloud): number {
  return 600 * hostsWith(cloud, "controller").length;
}

function bootstrapContent(target: Target): StepContent {
  const { cloud, host, peers } = target;
  const watchdog = usesSbd(cloud) ? [`stonith-watchdog-timeout=${resetSeconds(cloud)}s`] : [];
  return {
    ...check(cloud, host),
    params: {
      ...sbdParams(cloud),
      // So that the step runs again, and checks a new device.
      checked: checkedHosts(target).map(({ fencing, name }) => `${name} ${fencing!.address}`),
      options: [...optionList(cloud), ...watchdog],
      resources: resourcesXml(target, peers),
      constraints: constraintsXml(target),
      "fencing-topology": topologyXml(cloud),
      rsc_defaults: defaultsXml(),
    },
    script: [...SBD_SCRIPTS, "pacemaker/bootstrap.sh"],
    timeout: stepSeconds(cloud),
  };
}

/** The time limit of an operation. */
function limit({ timeFactor }: Cloud, seconds: number): string {
  return `${seconds * timeFactor}s`;
}

function optionList(cloud: Cloud): string[] {
  return Object.entries(clusterOptions(cloud)).map(([key, value]) => `${key}=${value}`);
}

function pacemakerFiles({ cloud, host }: Target): ServiceFiles {
  return {
    "/etc/corosync/authkey": { content: secret("corosync-authkey"), mode: "0400" },
    "/etc/corosync/corosync.conf": {
      content: corosyncConf(cloud),
      validate: ["corosync", "-t", "-c", "{}"],
    },
    // A failover waits for Pacemaker's agents, but Pacemaker resets their priority. With the filter they keep it, and so does MariaDB.
    [dropInPath("pacemaker")]: {
      content: lines("[Service]", URGENT, "SystemCallFilter=~setpriority:0"),
    },
    [WATCH]: { content: scriptFile("pacemaker/watch-external.sh"), mode: "0755" },
    [WATCH_UNIT]: { content: watchUnit(cloud, host) },
  };
}

/** corosync.conf(5): knet, encrypted, a fixed list of nodes. */
function corosyncConf(cloud: Cloud): string {
  const nodes = hostsWith(cloud, "controller").map((host) =>
    block(
      "    node",
      [`ring0_addr: ${host.addresses.management}`, `name: ${host.name}`, `nodeid: ${host.id}`],
      "        ",
    ),
  );
  return [
    block("totem", [
      "version: 2",
      `cluster_name: ${cloud.stack}`,
      "transport: knet",
      "crypto_cipher: aes256",
      "crypto_hash: sha384",
      `token: ${cloud.corosync.token}`,
      "token_coefficient: 0",
    ]),
    `nodelist {\n${nodes.join("\n")}\n}`,
    block("quorum", ["provider: corosync_votequorum", ...quorumDevice(cloud)]),
    block("logging", ["to_syslog: yes", "to_logfile: no", "timestamp: hires"]),
    "",
  ].join("\n\n");
}

function block(name: string, content: readonly string[], indent = "    "): string {
  const close = name.match(/^ */)?.[0] ?? "";
  return [`${name} {`, ...content.map((line) => indent + line), `${close}}`].join("\n");
}

/** Options of the cluster as a whole. */
function clusterOptions(cloud: Cloud): Record<string, string> {
  return {
    "cluster-recheck-interval": "60s",
    "dc-deadtime": `${hasOneController(cloud) ? 1 : cloud.pacemaker.dcDeadtimeSeconds}s`,
    // On a busy host Pacemaker would start one thing at a time, and a failover is when a host is busy.
    "load-threshold": "400%",
    // What runs goes on. Fencing comes before any start elsewhere, so nothing ever runs twice; and after a short loss of the
    // management network nothing has to start again.
    "no-quorum-policy": "freeze",
    // A failed start counts as one failure of several, and is forgiven in time, instead of banning the host for good.
    "start-failure-is-fatal": "false",
    "stonith-action": cloud.pacemaker.stonithAction,
    "stonith-enabled": String(!hasOneController(cloud)),
    "stonith-timeout": `${fencingSeconds(cloud)}s`,
    // The controller sleeps a whole second if its own notes of a lost host are still under way when it asks for the plan
    // (do_pe_invoke_callback in controld_schedulerd.c). They take 60 to 100 ms, and 450 ms on a busy host.
    "transition-delay": "500ms",
  };
}

/** The <resources> section of Pacemaker's configuration. */
function resourcesXml(target: Target, hosts: readonly Host[]): string {
  const { cloud } = target;
  const timeout = limit(cloud, cloud.pacemaker.systemdSeconds);
  return section("resources", [
    ...devicesXml(target),
    virtualIp(cloud, "internal", "management", hosts),
    ...(hasOneVip(cloud) ? [] : [virtualIp(cloud, "public", "api", hosts)]),
    // One that doesn't stop harms nobody. On an overloaded host systemd doesn't answer in time, which is no reason to fence the host.
    `  <clone id="haproxy-clone">
${primitive(
  "haproxy",
  { class: "systemd", type: "haproxy" },
  {},
  [
    { name: "monitor", interval: limit(cloud, cloud.pacemaker.monitorSeconds), timeout },
    { name: "start", interval: "0s", timeout },
    { name: "stop", interval: "0s", timeout, onFail: "ignore" },
  ],
  { indent: "    " },
)}
  </clone>`,
    galera(cloud),
    ...singleResources(target),
  ]);
}

/** A node attribute: `no-link`, `no-answer`, or not set. */
const EXTERNAL = "external-network";
/** More than the stickiness of the public VIP: it leaves a host without a link, and stays where it is when the link is back. */
const LINK_SCORE = 10_000;
const VIP_STICKINESS = 1000;

/** Pings the router and the other controllers. It waits as long as Corosync does, so that a switch can fail over. */
function watchUnit(cloud: Cloud, host: Pick<Host, "name" | "nics">): string {
  const controllers = hostsWith(cloud, "controller");
  // A single controller pings itself: its VIP can't move.
  const others = controllers.filter(({ name }) => name !== host.name || controllers.length === 1);
  const addresses = [cloud.networks.api.gateway ?? [], others.map((each) => each.addresses.api)];
  return programUnit(
    "Give up the public VIP without the external network",
    [WATCH, EXTERNAL, host.nics.api, cloud.corosync.token, ...addresses.flat()].join(" "),
    URGENT,
    ...slowerPolling(cloud),
  );
}

function virtualIp(
  cloud: Cloud,
  vip: "internal" | "public",
  network: "management" | "api",
  hosts: readonly Pick<Host, "nics">[],
): string {
  return primitive(
    `vip-${vip}`,
    { class: "ocf", provider: "heartbeat", type: "IPaddr2" },
    {
      // Neighbours learn the new place at once: five gratuitous ARPs, 50 ms apart, in the background.
      arp_bg: "true",
      arp_count: 5,
      // At each monitor: takes the address back from a machine that has the same.
      arp_count_refresh: 1,
      arp_interval: 50,
      cidr_netmask: cloud.networks[network].prefix,
      ip: cloud.vips[vip],
      ...nicOf(network, hosts),
    },
    [
      {
        name: "monitor",
        interval: limit(cloud, cloud.pacemaker.monitorSeconds),
        timeout: limit(cloud, 20),
      },
      { name: "start", interval: "0s", timeout: limit(cloud, 20) },
      { name: "stop", interval: "0s", timeout: limit(cloud, 20) },
    ],
    vip === "public" ? { meta: { "resource-stickiness": VIP_STICKINESS } } : {},
  );
}

/** Where it has one name on all hosts; otherwise the agent finds it by its network. */
function nicOf(
  network: "management" | "api",
  hosts: readonly Pick<Host, "nics">[],
): { nic?: string } {
  const [nic, ...others] = new Set(hosts.map(({ nics }) => nics[network]));
  return nic === undefined || others.length > 0 ? {} : { nic };
}

function galera(cloud: Cloud): string {
  const members = hostsWith(cloud, "controller");
  const address = members.map((host) => host.addresses.management).join(",");
  const map = members.map((host) => `${host.name}:${host.addresses.management}`).join(";");
  return `  <clone id="galera-clone">
${meta("galera-clone", { interleave: "true", "promoted-max": members.length, promotable: "true" }, "    ")}
${primitive(
  "galera",
  { class: "ocf", provider: "heartbeat", type: "galera" },
  {
    binary: "/usr/bin/mariadbd-safe",
    client_binary: "/usr/bin/mariadb",
    cluster_host_map: map,
    config: "/etc/mysql/my.cnf",
    // The agent's default, /var/log/mysql, is where Debian's logrotate looks too.
    log: "/var/log/mysql/error.log",
    pid: "/run/mysqld/mysqld.pid",
    socket: "/run/mysqld/mysqld.sock",
    wsrep_cluster_address: url("gcomm", address),
  },
  [
    { name: "monitor", interval: limit(cloud, 30), timeout: limit(cloud, 30), role: "Promoted" },
    // The unpromoted monitor is what elects the node to start from: often, so that it takes no longer than needed.
    { name: "monitor", interval: "3s", timeout: limit(cloud, 120), role: "Unpromoted" },
    // The agent copies the database within it.
    { name: "promote", interval: "0s", timeout: limit(cloud, cloud.galera.joinTimeoutSeconds) },
    { name: "demote", interval: "0s", timeout: limit(cloud, 120) },
    // It reads the database's last transaction, which took 90 s while all services of a slow machine started.
    { name: "start", interval: "0s", timeout: limit(cloud, 600) },
    { name: "stop", interval: "0s", timeout: limit(cloud, 120) },
  ],
  { indent: "    " },
)}
  </clone>`;
}

/** The agent takes a start where it does not know the host for a mistake in the configuration of all. A new controller is one until its bootstrap. */
function galeraMembersOnly(cloud: Cloud): string {
  const id = "galera-members-only";
  const others = hostsWith(cloud, "controller").map(
    ({ name }) =>
      `      <expression id="${id}-${name}" attribute="#uname" operation="ne" value="${name}"/>`,
  );
  return `  <rsc_location id="${id}" rsc="galera-clone">
    <rule id="${id}-rule" boolean-op="and" score="-INFINITY">
${others.join("\n")}
    </rule>
  </rsc_location>`;
}

function publicVipPrefers(what: string, condition: Attributes): string {
  const id = `vip-public-with-${what}`;
  return `  <rsc_location id="${id}" rsc="vip-public">
    <rule id="${id}-rule" score="${LINK_SCORE}">
      <expression id="${id}-expression" attribute="${EXTERNAL}" ${attributes(condition)}/>
    </rule>
  </rsc_location>`;
}

/** The <constraints> section: what keeps resources together, apart and in order. */
function constraintsXml(target: Target): string {
  const { cloud } = target;
  // A single VIP has the database's connections, so it doesn't follow pings.
  const vips = hasOneVip(cloud) ? ["internal"] : ["internal", "public"];
  return section("constraints", [
    // A host must not be trusted to fence itself.
    ...fenced(cloud).map(
      (host) =>
        `  <rsc_location id="fence-${host.name}-elsewhere" rsc="fence-${host.name}" node="${host.name}" score="-INFINITY"/>`,
    ),
    galeraMembersOnly(cloud),
    ...singleConstraints(target),
    ...vips.map(
      (vip) =>
        `  <rsc_colocation id="vip-${vip}-with-haproxy" rsc="vip-${vip}" with-rsc="haproxy-clone" score="INFINITY"/>`,
    ),
    ...(hasOneVip(cloud)
      ? []
      : [
          publicVipPrefers("link", { operation: "ne", value: "no-link" }),
          publicVipPrefers("answer", { operation: "not_defined" }),
        ]),
    ...vips.map(
      (vip) =>
        `  <rsc_order id="haproxy-then-vip-${vip}" first="haproxy-clone" then="vip-${vip}" kind="Optional"/>`,
    ),
  ]);
}

/** The <rsc_defaults> section. */
function defaultsXml(): string {
  return section("rsc_defaults", [
    `  <meta_attributes id="openstack-ha-defaults">
${nvpairs(
  "openstack-ha-defaults",
  // Resources stay where they run: moving a VIP back would break long connections.
  {
    "failure-timeout": "60s",
    "migration-threshold": 3,
    "resource-stickiness": "INFINITY",
  },
  "    ",
)}
  </meta_attributes>`,
  ]);
}
