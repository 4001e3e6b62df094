import * as path from "node:path";
import type { Guests } from "../components/access/guests";
import { eventually, OpenStack } from "../components/access/openstack";
import { onHost } from "../components/access/ssh";
import { type HostConfig, hostsWith, type NetworkName } from "../components/config";
import { NICS } from "../components/hosts/created";
import { scriptPath } from "../components/util/paths";
import { type Lab, power, printed, run, sleep } from "../test/support/lab";
import { type Activity, Change, Interrupted, restoring, SecondServer } from "./activities";
import { Creations } from "./creations";
import { computeOnly } from "./placing";

/** The faults that bench/faults.ts measures. */

/** The clients go on meanwhile. */
export type Action = (lab: Lab, host: HostConfig) => Promise<unknown>;

/**
 * The first compute host, or a controller: `vip` has the public VIP, `gateway` routes the server's packets, and `broker` takes the
 * benchmark's messages. Or the host where the command `leads` succeeds.
 */
type Victim = "compute" | "vip" | "gateway" | "broker" | { readonly leads: string };

const WRITER: Victim = {
  leads: `mariadb -Ne 'SELECT name FROM openstack_ha.writer' | grep -qxF "$(hostname)"`,
};

const HAS_VIP = "crm_resource --resource vip-internal --locate --quiet";

/** As job.sh of the service backup chooses. */
const TAKES_BACKUPS: Victim = {
  leads: `mariadb -Ne 'SELECT node_name FROM mysql.wsrep_cluster_members ORDER BY BINARY node_name IN (SELECT name FROM openstack_ha.writer),
    node_name DESC LIMIT 1' | grep -qxF "$(hostname)"`,
};

const HAS_RESTART_LOCK = `cibadmin --query --scope crm_config | grep "lock-restart.* on $(hostname) "`;

/** Neutron's migrations have changed a table, and have not ended. */
const MIGRATES = `pgrep -f 'neutron-db-manage.*--expand' && mariadb -Ne "SELECT 1 FROM information_schema.tables
  WHERE table_schema = 'neutron' AND create_time > NOW() - INTERVAL 30 SECOND" | grep 1`;

/** A lab's OSDs are files on the machine's disk. So they count as full after 1 % more. The writer blocks then. */
const FILL_CEPH = `used=$(ceph osd df --format json | jq '[.nodes[].utilization] | max / 100')
  for each in nearfull:0.005 backfillfull:0.007 full:0.01; do ceph osd set-\${each%:*}-ratio $(jq -n "$used + \${each#*:}"); done
  timeout --signal KILL 20 rados --pool volumes bench 20 write --concurrent-ios 1 -b 1M --no-cleanup >/dev/null || [ $? = 137 ]`;

export interface Fault {
  readonly name: string;
  readonly heals: string;
  readonly on: Victim;
  /** How long it is watched, if 30 s are too few. */
  readonly seconds?: number;
  /** Before the first round, and after the last. */
  readonly setUp?: Action;
  readonly tearDown?: Action;
  readonly beforeRound?: Action;
  readonly inject: Action;
  /** In place of what didn't heal. */
  readonly undo?: Action;
  /** The fault stays until a person repairs the hardware: only what users notice counts. */
  readonly isHardware?: boolean;
  /** One more client creates and deletes networks. It costs too much CPU time to run during every fault. */
  readonly withNetworkClient?: boolean;
  readonly during?: (lab: Lab, host: HostConfig, servers: Guests) => Activity | Promise<Activity>;
  readonly alsoHits?: readonly HostConfig[];
  /** What `status` has to tell the operator meanwhile. */
  readonly advice?: RegExp;
  /** The lab lacks what it needs. */
  readonly isMissing?: boolean;
  /** The server that is pinged runs on that controller. */
  readonly withServer?: boolean;
  /** In a cloud whose compute hosts are all controllers, no client inside survives it. */
  readonly stopsAllControllers?: boolean;
}

/** What operators meet most. The tables begin with these. */
export const COMMON = [
  "a host with all roles and a server loses power",
  "a controller loses power",
  "the management cable of a controller is pulled",
  "the management network of all controllers is gone for 4 s",
  "ceph-osd is killed",
  "the disk of a controller hangs",
  "mariadbd is killed",
  "rabbitmq-server is killed",
  "haproxy is killed",
  "all controllers lose power at once",
];

const FENCED = "fencing restarts the host";
const EVACUATED = "its servers start on other hosts";
export const MIGRATED = "its servers migrate to other hosts";

export const shell =
  (command: string) =>
  ({ stack }: Lab, host: HostConfig): Promise<string> =>
    onHost(stack, host, command, { limitSeconds: 120 });

/** In the lab's network. */
const ip = ({ stack }: Lab, command: string): Promise<string> =>
  run("ip", ["-n", `osha-${stack}`, ...command.split(" ")], 10);

/**
 * To all processes of a daemon, but not to the servers of libvirt, which survive its end. Pacemaker runs MariaDB without a unit, and one
 * that was killed can't continue.
 */
const signalling = (daemon: string, name: string): string =>
  daemon === "mariadbd"
    ? `pkill -${name} -x mariadbd${name === "CONT" ? " || true" : ""}`
    : `case $(systemctl show --property KillMode --value ${daemon}) in process) whom=main ;; *) whom=all ;; esac
         systemctl kill --kill-whom=$whom --signal=${name} ${daemon}`;

const signal = (daemon: string, name: string): Action => shell(signalling(daemon, name));

const nameOf = (daemon: string): string => daemon.replace(/(@\*)?(\.service)?$/, "");

const isOvn = (daemon: string): boolean => daemon.split("-").includes("ovn");

const ovnLeader = (database: string, name: string): Victim => ({
  leads: `ovn-appctl -t /run/ovn/ovn${database}_db.ctl cluster/status ${name} | grep 'Role: leader'`,
});

const cephLeader = (daemon: string, field: string): Victim => ({
  leads: `test "$(ceph ${daemon} stat --format json | jq -r .${field})" = "$(hostname -s)"`,
});

/** Where a controller's daemon is missed most, if not at the VIP. */
const USED_ON: Readonly<Record<string, Victim>> = {
  mariadbd: WRITER,
  "rabbitmq-server": "broker",
  "ovn-controller": "gateway",
  "ovs-vswitchd": "gateway",
  "ovsdb-server": "gateway",
  "ovn-ovsdb-server-nb": ovnLeader("nb", "OVN_Northbound"),
  "ovn-ovsdb-server-sb": ovnLeader("sb", "OVN_Southbound"),
  "ovn-northd": { leads: "ovn-appctl -t ovn-northd status | grep 'Status: active'" },
  "ceph-mon": cephLeader("mon", "leader"),
  "ceph-mgr": cephLeader("mgr", "active_name"),
};
const usedOn = (daemon: string): Victim => USED_ON[nameOf(daemon)] ?? "vip";

function hang(daemon: string, on = usedOn(daemon)): Fault {
  return {
    name: `${nameOf(daemon)} hangs${on === "compute" ? " on a compute host" : ""}`,
    heals: "the watchdog",
    on,
    inject: signal(daemon, "STOP"),
    undo: signal(daemon, "CONT"),
    withNetworkClient: isOvn(daemon),
  };
}

/** None of the benchmark's clients needs them, and the watchdog waits up to 90 s for each. So they share a row. */
const IN_BACKGROUND =
  /^(apache2|ceph-crash|cinder-(scheduler|volume)|libvirtd|neutron-(ovn|periodic)-.*|nova-(?!api\.).*|placement-api)\.service$/;

function hangTogether(daemons: readonly string[]): Fault {
  const send =
    (name: string): Action =>
    (lab, host) =>
      shell(daemons.map((daemon) => signalling(daemon, name)).join("\n"))(lab, host);
  return {
    name: "all background daemons of a controller hang at once",
    heals: "the watchdog",
    on: "vip",
    inject: send("STOP"),
    undo: send("CONT"),
  };
}

const cables =
  (nics: readonly string[], state: string): Action =>
  (lab, { name }) =>
    link(lab, [name], nics, state);

const kindOf = (on: Victim): string => (on === "compute" ? "compute host" : "controller");

function cable(network: NetworkName, on: Victim, heals: string): Fault {
  return {
    name: `the ${network} cable of a ${kindOf(on)} is pulled`,
    heals,
    on,
    inject: cables([NICS[network]], "down"),
    undo: cables([NICS[network]], "up"),
    isHardware: true,
  };
}

/** Its BMC gets no address any more, or has it again. */
const bmc =
  (change: "add" | "delete"): Action =>
  async (lab, { bmc }) => {
    await ip(lab, `address ${change} ${bmc!.address}/32 dev br-mgmt`);
    // With its last address, the bridge has lost its route.
    if (change === "add")
      await ip(lab, `route replace ${lab.cloud.networks.management.cidr} dev br-mgmt`);
  };

const disk =
  (verb: string): Action =>
  ({ stack }, { name }) =>
    run(path.join(__dirname, "disk.sh"), [stack, name, verb], 300);

const onControllers =
  (action: Action): Action =>
  (lab) =>
    Promise.all(hostsWith(lab.cloud, "controller").map((host) => action(lab, host)));

interface LabHost {
  readonly name: string;
  readonly nics: readonly { readonly name: string; readonly peer: string }[];
}

/** Read once, before the first fault: that takes seconds on a busy machine. */
let labHosts: readonly LabHost[] = [];

/** All at once: a host that was alone for a second would be fenced. */
function link(lab: Lab, names: string[], cut: readonly string[], state: string): Promise<unknown> {
  const nics = labHosts
    .filter(({ name }) => names.includes(name))
    .flatMap((host) => host.nics.filter(({ name }) => cut.includes(name)));
  return Promise.all(
    nics.map(({ peer }) =>
      ip(lab, `link set ${peer} ${state}`).catch((error: unknown) => {
        // A host that is being fenced has no cable, and comes back with one.
        if (state !== "up" || !String(error).includes("Cannot find device")) throw error;
      }),
    ),
  );
}

/** What the watchdog looks after on a host, and runs there. */
async function daemons(lab: Lab, host: HostConfig): Promise<string[]> {
  const file = await shell("cat /etc/openstack-ha/watchdog.json")(lab, host);
  const watched = Object.keys(JSON.parse(file) as object);
  // Some are patterns, such as ceph-osd@*.service, whose instances are named after the host.
  const all = watched.map((each) => `'${each}'`).join(" ");
  const running = `systemctl list-units --type=service --state=running --plain --no-legend ${all} | cut -d' ' -f1`;
  const others = watched.filter((each) => each === "mariadbd");
  const units = (await shell(running)(lab, host)).trim().replace(/@.*/gm, "@*").split("\n");
  return [...units, ...others];
}

export async function faults(lab: Lab): Promise<Fault[]> {
  const [controller] = hostsWith(lab.cloud, "controller");
  const [compute, second] = computeOnly(lab);
  const shown = await run(scriptPath("lab/lab"), ["show", lab.stack, "--json"], 60);
  labHosts = (JSON.parse(shown) as { hosts: LabHost[] }).hosts;
  const ofController = await daemons(lab, controller!);
  const controllers = hostsWith(lab.cloud, "controller").map(({ name }) => name);
  const powerLoss = (on: Victim, heals: string): Fault => ({
    name: `a ${kindOf(on)} loses power`,
    heals,
    on,
    inject: (lab, { name }) => power(lab, "off", name),
  });
  const managementGap: Action = async (lab) => {
    await link(lab, controllers, [NICS.management], "down");
    await sleep(4000);
    await link(lab, controllers, [NICS.management], "up");
  };
  const all: Fault[] = [
    {
      name: "none, for comparison",
      heals: "not needed",
      on: "vip",
      inject: () => Promise.resolve(),
    },
    powerLoss("vip", FENCED),
    {
      ...powerLoss("vip", `${FENCED}, and ${EVACUATED}`),
      name: "a host with all roles and a server loses power",
      withServer: true,
    },
    {
      ...powerLoss("vip", FENCED),
      name: "a controller loses power while servers and volumes are created",
      during: async (lab, _, servers) => new Creations(await OpenStack.admin(lab.outputs), servers),
    },
    {
      ...powerLoss("vip", FENCED),
      ...restoring(),
      name: "a controller loses power while `up` restarts a service there",
      during: (lab, host) => new Change(lab, host, "nova.cpuAllocationRatio 5", HAS_RESTART_LOCK),
    },
    {
      ...powerLoss(TAKES_BACKUPS, FENCED),
      name: "a controller loses power while it takes a backup",
      isMissing: !lab.cloud.backup,
      during: (lab, host) => new Interrupted(lab, host, "backup", "pgrep -x mariadb-backup"),
      tearDown: ({ stack }) => printed(`backup --check --stack ${stack}`),
    },
    {
      ...powerLoss("broker", FENCED),
      name: "a controller loses power while it migrates a schema in an upgrade of OpenStack",
      // The lab keeps the new release.
      isMissing: lab.cloud.release !== "2025.1",
      // The worst moment lasts longer: a table has changed, and the schema's version hasn't.
      beforeRound: shell(`mariadb neutron -e 'CREATE TRIGGER slow BEFORE UPDATE ON alembic_version
        FOR EACH ROW SET @slept = SLEEP(5)'`),
      during: (lab, host) => new Change(lab, host, "release 2026.1", MIGRATES),
      inject: async (lab, { name }) => {
        await power(lab, "off", name);
        const other = hostsWith(lab.cloud, "controller").at(-1)!;
        await eventually("the trigger's end", 60, () =>
          shell("mariadb neutron -e 'DROP TRIGGER IF EXISTS slow'")(lab, other),
        );
      },
    },
    { ...powerLoss("gateway", FENCED), name: "the active gateway loses power" },
    {
      ...powerLoss(usedOn("ovn-ovsdb-server-nb"), FENCED),
      name: "the leader of OVN's northbound database loses power",
      withNetworkClient: true,
    },
    powerLoss("compute", EVACUATED),
    {
      ...powerLoss("compute", "their servers start on other hosts"),
      name: "two compute hosts lose power together",
      // At most half may be silent.
      isMissing: !second || hostsWith(lab.cloud, "compute").length < 4,
      alsoHits: second ? [second] : [],
      during: (lab, _, servers) => new SecondServer(lab, second!, servers),
      inject: (lab, host) =>
        Promise.all([host, second!].map(({ name }) => power(lab, "off", name))),
    },
    {
      name: "all controllers lose power at once",
      heals: "Pacemaker starts the newest copy of the database",
      on: "vip",
      seconds: 120,
      stopsAllControllers: true,
      inject: async (lab, host) => {
        await onControllers((lab, { name }) => power(lab, "off", name))(lab, host);
        await onControllers((lab, { name }) => power(lab, "on", name))(lab, host);
      },
    },
    cable("management", "compute", "its servers keep running"),
    { ...cable("storage", "compute", EVACUATED), seconds: 90, isHardware: false },
    { ...cable("tunnel", "compute", MIGRATED), seconds: 90 },
    {
      name: "all cables of a compute host are pulled",
      heals: EVACUATED,
      on: "compute",
      // The lab plugs them in when the host starts again.
      inject: cables([NICS.management, NICS.tunnel, NICS.storage, NICS.external], "down"),
      undo: cables([NICS.management, NICS.tunnel, NICS.storage, NICS.external], "up"),
    },
    {
      name: "a controller and its BMC lose power",
      heals: "the others take over",
      on: "vip",
      inject: async (lab, host) => {
        await bmc("delete")(lab, host);
        await power(lab, "off", host.name);
      },
      undo: async (lab, host) => {
        await bmc("add")(lab, host);
        await power(lab, "on", host.name);
      },
      isHardware: true,
    },
    cable("management", "vip", FENCED),
    cable("tunnel", "gateway", "other hosts take over"),
    cable("storage", "vip", "other hosts take over"),
    cable("external", "vip", "Pacemaker moves the VIP"),
    {
      name: "the external switch port of a controller drops all packets, but has a link",
      heals: "Pacemaker moves the VIP",
      on: "vip",
      inject: cables([NICS.external], "nomaster"),
      undo: cables([NICS.external], "master br-ext"),
      isHardware: true,
    },
    {
      name: "a gateway's cable to the external network is pulled",
      heals: "the next gateway takes over",
      on: "gateway",
      inject: cables(["prv0"], "down"),
      undo: cables(["prv0"], "up"),
      isHardware: true,
    },
    {
      name: "the management network of all controllers is gone for 4 s",
      heals: "not needed",
      on: "vip",
      inject: managementGap,
    },
    {
      name: "the management network of all controllers is gone for 4 s, and no BMC answers",
      heals: "not needed",
      on: "vip",
      inject: async (lab, host) => {
        await onControllers(bmc("delete"))(lab, host);
        await managementGap(lab, host);
      },
      undo: onControllers(bmc("add")),
      isHardware: true,
    },
    {
      name: "another machine takes the address of the public VIP",
      heals: "**a person** removes that machine",
      on: "vip",
      inject: async (lab) => {
        const { vips, networks } = lab.cloud;
        await run("ip", ["netns", "add", "stranger"], 10);
        await ip(lab, "link add stranger type veth peer name eth0 netns stranger");
        await ip(lab, "link set stranger master br-ext up");
        // With arp_notify the kernel announces its addresses when its MAC address changes.
        const commands = `sysctl -qw net.ipv4.conf.eth0.arp_notify=1
          ip address add ${vips.public}/${networks.external.prefix} dev eth0
          ip link set eth0 up
          sleep 1
          ip link set eth0 address 02:00:00:00:00:01`;
        await run("ip", ["netns", "exec", "stranger", "sh", "-ec", commands], 10);
      },
      undo: () => run("ip", ["netns", "delete", "stranger"], 10),
      isHardware: true,
    },
    {
      name: "the management network of a controller loses 5% of its packets",
      heals: "packets are sent again",
      on: "vip",
      inject: shell(
        `nft 'add table inet loss; add chain inet loss in { type filter hook input priority -300; };
              add rule inet loss in iifname ${NICS.management} numgen random mod 20 0 drop'`,
      ),
      undo: shell("nft delete table inet loss"),
      isHardware: true,
    },
    {
      // Packets wait in a queue. Not every kernel has netem, which would delay them by a fixed time.
      name: "the management network of a controller slows to 2 Mbit/s, with up to 200 ms of delay",
      heals: "not needed",
      on: "vip",
      inject: shell(
        `tc qdisc add dev ${NICS.management} root tbf rate 2mbit burst 4k latency 200ms`,
      ),
      undo: shell(`tc qdisc delete dev ${NICS.management} root`),
      isHardware: true,
    },
    {
      name: "the disk of the controller that writes to the database is full",
      heals: "the others take over",
      // Always the same host: another becomes the writer whenever this one changes its disk or fails.
      on: "broker",
      seconds: 90,
      setUp: disk("own"),
      tearDown: disk("shared"),
      beforeRound: shell(`mariadb -e "UPDATE openstack_ha.writer SET name = '$(hostname)'"`),
      inject: disk("fill"),
      undo: disk("free"),
      isHardware: true,
    },
    {
      name: "Ceph fills up",
      heals: "**a person** does what `status` says, and deletes data",
      on: "vip",
      seconds: 90,
      inject: shell(FILL_CEPH),
      advice: /full osd.*Fix: /,
      undo: shell(
        "ceph osd set-full-ratio 0.95 && rados --pool volumes cleanup --prefix benchmark_data",
      ),
      tearDown: shell("ceph osd set-backfillfull-ratio 0.9 && ceph osd set-nearfull-ratio 0.85"),
      isHardware: true,
    },
    {
      name: "the disk of a controller hangs",
      heals: "Galera goes on without that member",
      on: "broker",
      seconds: 60,
      setUp: disk("own"),
      tearDown: disk("shared"),
      inject: disk("freeze"),
      undo: disk("thaw"),
      isHardware: true,
    },
    {
      name: "the HAProxy with the internal VIP doesn't reach the database's writer",
      heals: "Galera's members elect another writer",
      on: WRITER,
      seconds: 60,
      beforeRound: shell(`[ "$(${HAS_VIP})" != "$(hostname)" ] ||
        { crm_resource --resource vip-internal --ban --wait && crm_resource --resource vip-internal --clear; }`),
      inject: shell(
        `nft "add table inet apart; add chain inet apart in { type filter hook input priority -300; };
              add rule inet apart in ip saddr $(${HAS_VIP}) tcp dport { 3306, 9200 } drop"`,
      ),
      undo: shell("nft delete table inet apart"),
      isHardware: true,
    },
    {
      name: "the management cable of a controller comes and goes for two minutes",
      heals: FENCED,
      on: "vip",
      seconds: 150,
      // Ever longer, so that some pauses are shorter than Corosync's timeout, and some are longer.
      inject: async (lab, { name }) => {
        for (let pause = 1; pause <= 10; pause++) {
          // A host that is being fenced has no cable.
          await Promise.allSettled([link(lab, [name], [NICS.management], "down")]);
          await sleep(1000 * pause);
          await Promise.allSettled([link(lab, [name], [NICS.management], "up")]);
          await sleep(6500);
        }
      },
    },
    {
      name: "a controller loses its database files",
      heals: "Galera copies the database from another member",
      on: WRITER,
      inject: shell("pkill -KILL -x mariadbd; rm -rf /var/lib/mysql/*"),
    },
    {
      name: "a controller loses its RabbitMQ files",
      heals: "RabbitMQ joins as a new node",
      on: "broker",
      inject: shell(
        "systemctl kill --signal=KILL rabbitmq-server; rm -rf /var/lib/rabbitmq/mnesia",
      ),
    },
    { ...hang("corosync.service"), heals: FENCED },
    {
      ...hang("ovn-controller.service"),
      // The worst moment: the MAC addresses that it has learned expire.
      inject: shell(
        "systemctl kill --signal=STOP ovn-controller && ovn-sbctl --no-leader-only --all destroy mac_binding",
      ),
    },
    {
      name: "pacemaker hangs",
      heals: "the watchdog, then fencing",
      on: "vip",
      seconds: 300,
      // All its daemons, but not MariaDB, which is in the same unit.
      inject: shell("pkill -STOP ^pacemaker"),
      undo: shell("pkill -CONT ^pacemaker"),
    },
    ...[
      ...["haproxy.service", "mariadbd", "rabbitmq-server.service", "keystone.service"],
      ...["corosync.service", "pacemaker.service", "ceph-mon@*", "ceph-osd@*"],
      ...["ovn-ovsdb-server-sb.service", "ovs-vswitchd.service"],
    ].map((daemon): Fault => ({
      name: `${nameOf(daemon)} is killed`,
      heals: daemon.includes("corosync") ? FENCED : "systemd or Pacemaker",
      on: usedOn(daemon),
      inject: signal(daemon, "KILL"),
      withNetworkClient: isOvn(daemon),
    })),
    ...ofController
      .filter((daemon) => !["ovn-controller.service", "pacemaker.service"].includes(daemon))
      .filter((daemon) => !IN_BACKGROUND.test(daemon))
      .map((daemon) => hang(daemon)),
    hangTogether(ofController.filter((daemon) => IN_BACKGROUND.test(daemon))),
    ...(compute ? await daemons(lab, compute) : [])
      .filter((daemon) => !ofController.includes(daemon))
      .map((daemon) => hang(daemon, "compute")),
  ];
  return all.filter(
    ({ isMissing, on, withServer }) =>
      !isMissing &&
      (withServer ? controller!.roles.includes("compute") : on !== "compute" || compute),
  );
}
