import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { NICS } from "../components/hosts/created";
import { type HostConfig, hostsWith, type NetworkName } from "../components/config";
import { table as markdownTable, withSections } from "../tools/architecture";
import type { Guest, Guests } from "../components/access/guests";
import { onHost } from "../components/access/ssh";
import { eventually, type Json, OpenStack } from "../components/access/openstack";
import { collect } from "../components/util/process";
import { stretched } from "../components/core/time";
import { program } from "../tools/program";
import {
  failures,
  type Lab,
  longestGap,
  openHealthyLab,
  option,
  power,
  run,
  type Sample,
  seconds,
  sleep,
  Table,
  untilCalm,
  untilHealthy,
  vipHolder,
  worstGap,
} from "../test/support/lab";
import { Creations } from "./creations";
import { failoverClients, Pinger, stopWhenAllAnswer, WARM_UP_SECONDS, withServers } from "./watch";
import { PACKAGE, scriptPath } from "../components/util/paths";

/**
 * One fault after the other, each on the host that it names, while clients use every API,
 * write to the database, send messages, ping a server and write to a volume. A round ends when every check is healthy again. After three
 * minutes, the benchmark undoes a fault that is still there, which counts as a person's repair. Ten minutes later, it fails.
 *
 *   npm run bench:faults -- [--stack five] [--rounds 1] [--only REGEX] [--write]      --write: the table of docs/faults.md
 */

/** Faults hit the first. The second has the clients that no fault may hit. */
function computeHosts({ cloud }: Lab): HostConfig[] {
  const found = cloud.hosts.filter(({ roles }) => roles.join() === "compute");
  if (found.length >= 2) return found;
  throw new Error(
    `expected two hosts with only the role compute, got ${found.length}. Fix: add them, or use --stack five`,
  );
}

/** The clients go on meanwhile. */
type Action = (lab: Lab, host: HostConfig) => Promise<unknown>;

/**
 * The first compute host, or a controller: `vip` has the public VIP, `gateway` routes the server's packets, and `broker` takes the
 * benchmark's messages. Or the host where the command `leads` succeeds.
 */
type Victim = "compute" | "vip" | "gateway" | "broker" | { readonly leads: string };

const WRITER: Victim = {
  leads: `mariadb -Ne 'SELECT name FROM openstack_ha.writer' | grep -qxF "$(hostname)"`,
};

interface Fault {
  readonly name: string;
  readonly heals: string;
  readonly on: Victim;
  /** How long it is watched, if WINDOW_SECONDS are too few. */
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
  /** Likewise, one that creates servers and volumes. */
  readonly withCreations?: boolean;
}

const FENCED = "fencing restarts the host";
const EVACUATED = "its servers start on other hosts";
const MIGRATED = "its servers migrate to other hosts";
const WINDOW_SECONDS = 30;
const HEALTHY_SECONDS = 180;

const shell =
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
const signal = (daemon: string, name: string): Action =>
  shell(
    daemon === "mariadbd"
      ? `pkill -${name} -x mariadbd${name === "CONT" ? " || true" : ""}`
      : `case $(systemctl show --property KillMode --value ${daemon}) in process) whom=main ;; *) whom=all ;; esac
         systemctl kill --kill-whom=$whom --signal=${name} ${daemon}`,
  );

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
  (lab, { bmc }) =>
    ip(lab, `address ${change} ${bmc!.address}/32 dev br-mgmt`);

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
  return Promise.all(nics.map(({ peer }) => ip(lab, `link set ${peer} ${state}`)));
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

async function faults(lab: Lab): Promise<Fault[]> {
  const [controller] = hostsWith(lab.cloud, "controller");
  const [compute] = computeHosts(lab);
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
  return [
    {
      name: "none, for comparison",
      heals: "not needed",
      on: "vip",
      inject: () => Promise.resolve(),
    },
    powerLoss("vip", FENCED),
    {
      ...powerLoss("vip", FENCED),
      name: "a controller loses power while servers and volumes are created",
      withCreations: true,
    },
    { ...powerLoss("gateway", FENCED), name: "the active gateway loses power" },
    {
      ...powerLoss(usedOn("ovn-ovsdb-server-nb"), FENCED),
      name: "the leader of OVN's northbound database loses power",
      withNetworkClient: true,
    },
    powerLoss("compute", EVACUATED),
    {
      name: "all controllers lose power at once",
      heals: "Pacemaker starts the newest copy of the database",
      on: "vip",
      seconds: 300,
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
      .map((daemon) => hang(daemon)),
    ...(await daemons(lab, compute!))
      .filter((daemon) => !ofController.includes(daemon))
      .map((daemon) => hang(daemon, "compute")),
  ];
}

const HEADS = [
  "fault",
  "outage",
  "requests failed",
  "server unreachable",
  "volume stops",
  "lost",
  "healthy after",
  "repair",
];

/** What one round showed. Times in milliseconds. */
interface Round {
  readonly host: string;
  /** The longest of all clients. */
  readonly outage: { readonly of: string; readonly time: number };
  readonly requests: readonly Sample[];
  readonly unreachable: number;
  readonly volume: number;
  readonly lost: number;
  readonly healthy: number;
  readonly by: string;
}

async function main(): Promise<void> {
  const lab = await openHealthyLab("five");
  const shown = await run(scriptPath("lab/lab"), ["show", lab.stack, "--json"], 60);
  labHosts = (JSON.parse(shown) as { hosts: LabHost[] }).hosts;
  const only = new RegExp(option("only", ""));
  const all = await faults(lab);
  const chosen = all.filter(({ name }) => only.test(name));
  if (chosen.length === 0)
    throw new Error(
      `--only ${only.source} matches no fault of this lab. Fix: choose from\n${all.map(({ name }) => `  ${name}`).join("\n")}`,
    );
  const table = new Table(HEADS, [44, 22, 15, 18, 12, 4, 13]);
  await withServers(lab, async (servers) => {
    const [hit, spared] = computeHosts(lab).map(({ name }) => name);
    const pinged = await servers.boot("pinged", hit);
    const writes = new VolumeClient(servers, await servers.boot("writes", spared));
    await servers.reached(pinged);
    await writes.start();
    for (const fault of chosen) {
      const rounds: Round[] = [];
      await prepare(lab, fault, pinged, fault.setUp);
      try {
        while (rounds.length < Number(option("rounds", "1"))) {
          await moveTo(hit!, lab, servers, pinged);
          await prepare(lab, fault, pinged, fault.beforeRound);
          await untilCalm();
          const round = await measure(lab, fault, servers, pinged, writes);
          rounds.push(round);
          console.error(
            `  round ${rounds.length} on ${round.host}: ${summary(fault, [round]).slice(1).join(" | ")}`,
          );
        }
      } finally {
        await prepare(lab, fault, pinged, fault.tearDown);
      }
      const row = summary(fault, rounds);
      table.row(...row);
      if (option("write", "") === "true") write(row);
    }
  });
}

async function prepare(lab: Lab, fault: Fault, server: Guest, action?: Action): Promise<void> {
  if (!action) return;
  await action(lab, await victim(lab, fault, server));
  await untilHealthy(lab, 600);
}

async function victim(lab: Lab, { on }: Fault, server: Guest): Promise<HostConfig> {
  if (on === "compute") return computeHosts(lab)[0]!;
  if (on === "broker") return hostsWith(lab.cloud, "controller")[0]!;
  if (typeof on === "object")
    return eventually(`a host where this succeeds: ${on.leads}`, 60, () =>
      Promise.any(lab.cloud.hosts.map((host) => shell(on.leads)(lab, host).then(() => host))),
    );
  const name = await (on === "gateway" ? gateway(lab, server) : vipHolder(lab));
  return lab.cloud.hosts.find((host) => host.name === name)!;
}

/** A server that was evacuated has to be back for the next fault of its host. */
async function moveTo(host: string, lab: Lab, servers: Guests, { id }: Guest): Promise<void> {
  const hostOf = async (): Promise<unknown> => (await servers.isActive(id))["OS-EXT-SRV-ATTR:host"];
  if ((await hostOf()) === host) return;
  const api = await OpenStack.admin(lab.outputs);
  const move = { "os-migrateLive": { host, block_migration: "auto" } };
  await api.ask("POST", "compute", `/servers/${id}/action`, move);
  await eventually(
    `server ${id} on ${host}`,
    300,
    async () => (await hostOf()) === host || undefined,
  );
}

/** A server that writes to a volume three times a second, and notes when. */
class VolumeClient {
  constructor(
    private readonly servers: Guests,
    private readonly guest: Guest,
  ) {}

  async start(): Promise<void> {
    await this.servers.reached(this.guest);
    const device = await this.servers.attach(this.guest, await this.servers.volume("volume"));
    // Only bash's builtins: to start programs that often costs an emulated server a quarter of a core.
    const loop = `while read -t 0.3 <>/tmp/never; :; do
        echo 1<>/volume/file && read now _ </proc/uptime && echo $now >>/tmp/writes
      done`;
    const mount = `mkfs.vfat ${device}; mkdir /volume; mount -o sync ${device} /volume`;
    await this.ssh(`sudo sh -ec '${mount}; mkfifo /tmp/never; touch /tmp/writes'`);
    await this.ssh(`sudo bash -c '${loop}' >/dev/null 2>&1 &`);
  }

  /** The longest time in milliseconds without a write since the last call. */
  async longestGap(): Promise<number> {
    const noted = await this.ssh(
      `cat /tmp/writes; cut -d" " -f1 /proc/uptime | sudo tee /tmp/writes`,
    );
    const times = noted.trim().split("\n").map(Number);
    return Math.max(...times.map((time, i) => time - (times[i - 1] ?? time))) * 1000;
  }

  private ssh(command: string): Promise<string> {
    return this.servers.ssh(this.guest.floating, command);
  }
}

/** Messages of a host that no fault hits. @returns The longest time without one, and how many were lost. */
async function messages(lab: Lab, window: number): Promise<{ gap: number; lost: number }> {
  const host = computeHosts(lab)[1]!;
  const input = fs.readFileSync(path.join(PACKAGE, "bench/messages.py"), "utf8");
  const command = `python3 - ${window}`;
  const answer = await onHost(lab.stack, host, command, { input, limitSeconds: window + 90 });
  const [gap, lost] = answer.split(" ").map(Number);
  return { gap: gap! * 1000, lost: lost! };
}

async function measure(
  lab: Lab,
  fault: Fault,
  servers: Guests,
  server: Guest,
  volume: VolumeClient,
): Promise<Round> {
  // A live migration has a second, paused copy of the server on purpose.
  const canStartTwice = fault.on === "compute" && fault.heals !== MIGRATED;
  const host = await victim(lab, fault, server);
  const window = fault.seconds ?? WINDOW_SECONDS;
  const { clients, writes } = await failoverClients(lab, fault);
  const pings = new Pinger(server.floating);
  await volume.longestGap();
  const creations = fault.withCreations
    ? new Creations(await OpenStack.admin(lab.outputs), servers)
    : undefined;
  await creations?.start();
  for (const client of [...clients.values(), pings]) client.start();
  const sent = messages(lab, WARM_UP_SECONDS + window);
  // Until it is awaited below.
  sent.catch(() => undefined);
  await sleep(WARM_UP_SECONDS * 1000);
  const event = Date.now();
  const counts: number[] = [];
  const looks =
    canStartTwice &&
    setInterval(() => void hostsOf(server).then((count) => counts.push(count)), 2000);
  await fault.inject(lab, host);
  await sleep(event + window * 1000 - Date.now());
  const until = await stopWhenAllAnswer(clients);
  if (fault.isHardware) await fault.undo?.(lab, host);
  const { gap, lost } = await sent;
  const worst = worstGap(clients, event, until);
  const [of, time] = gap > worst[1] ? ["messages", gap] : worst;
  let by = [fault.heals, await creations?.result()].filter(Boolean).join(". ");
  await healed(lab, host, pings, HEALTHY_SECONDS).catch(async (error: unknown) => {
    if (fault.undo && !fault.isHardware) {
      by = `**a person**: ${String(error)}`;
      await fault.undo(lab, host);
    }
    await healed(lab, host, pings, 600);
  });
  const end = Date.now();
  if (looks) clearInterval(looks);
  const most = Math.max(...counts);
  if (canStartTwice && most !== 1)
    by = `**split brain**: the server ran on ${most} hosts at once; ${by}`;
  await pings.stop();
  return {
    host: host.name,
    outage: { of, time },
    requests: [...clients.values()]
      .flatMap(({ samples }) => samples)
      .filter(({ start }) => start > event && start <= until),
    unreachable: longestGap(pings.samples, event, end),
    volume: await volume.longestGap(),
    // This machine may still send to a wrong MAC address.
    lost: lost + (await eventually("an answer from the public VIP", 120, () => writes.lost())),
    healthy: end - event,
    by,
  };
}

/** The host that the server's packets to the external network take. Other routers may use other hosts. */
async function gateway(lab: Lab, { floating }: Guest): Promise<string> {
  const api = await OpenStack.admin(lab.outputs);
  const path = `/v2.0/floatingips?floating_ip_address=${floating}`;
  const [address] = await api.get<{ router_id: string }[]>("network", path, "floatingips");
  const sbctl = "ovn-sbctl --no-leader-only --bare";
  const ofRouter = `'external_ids:"neutron:router_name"="${address!.router_id}"'`;
  const chassis = `${sbctl} --columns=chassis find port_binding type=chassisredirect ${ofRouter}`;
  const [host] = hostsWith(lab.cloud, "controller");
  return (await shell(`${sbctl} --columns=hostname list chassis $(${chassis})`)(lab, host!)).trim();
}

/** How many hosts run the server: all processes of a lab are on this machine, each host's in a cgroup. */
async function hostsOf({ id }: Guest): Promise<number> {
  const command = `for pid in $(pgrep ^qemu-system); do grep -qzxF "$0" "/proc/$pid/cmdline" && grep ^0::/osha- "/proc/$pid/cgroup"; done 2>/dev/null | cut -d/ -f3 | sort -u | wc -l`;
  return Number((await collect("sh", ["-c", command, id])).stdout);
}

/**
 * The server answers, every check passes, servers can start on all hosts, and nothing hangs: some checks ask no daemon, or believe its last
 * report. The checks come second, because they would slow the start of a server elsewhere.
 */
async function healed(
  lab: Lab,
  host: HostConfig,
  pings: Pinger,
  limitSeconds: number,
): Promise<void> {
  // Each wait applies the time factor to what is left.
  const second = stretched(1000);
  const end = Date.now() + limitSeconds * second;
  const left = (): number => Math.ceil((end - Date.now()) / second);
  await eventually("an answer of the server", left(), () =>
    Promise.resolve(pings.samples.at(-1)?.ok ? true : undefined),
  );
  await untilHealthy(lab, left());
  const api = await OpenStack.admin(lab.outputs);
  await eventually("all compute hosts in service", left(), async () => {
    const path = "/os-services?binary=nova-compute";
    const services = await api.get<Json[]>("compute", path, "services");
    return services.every(({ status }) => status === "enabled") || undefined;
  });
  const look = shell("! ps -eo stat=,comm= | grep ^T >&2");
  await eventually(`no stopped process on ${host.name}`, left(), () => look(lab, host));
}

/** A row of the table, in seconds: the worst of all rounds, and before it the median of what users notice first. */
function summary({ name }: Fault, rounds: readonly Round[]): string[] {
  const worst = (figure: (round: Round) => number): string =>
    seconds(Math.max(...rounds.map(figure)));
  const usual = (figure: (round: Round) => number): string => {
    const times = rounds.map(figure).sort((a, b) => a - b);
    const median = seconds(times[Math.floor(times.length / 2)]!);
    return `${times.length > 1 ? `${median} / ` : ""}${worst(figure)}`;
  };
  const longest = rounds.map(({ outage }) => outage).sort((a, b) => b.time - a.time)[0]!;
  const requests = rounds.flatMap((round) => round.requests);
  return [
    name,
    `${usual(({ outage }) => outage.time)} (${longest.of})`,
    failures(requests, 0, Infinity),
    usual(({ unreachable }) => unreachable),
    worst(({ volume }) => volume),
    String(rounds.reduce((sum, { lost }) => sum + lost, 0)),
    worst(({ healthy }) => healthy),
    (rounds.find(({ by }) => by.startsWith("**")) ?? rounds[0]!).by,
  ];
}

/** In place of the fault's former row, so that a run of some faults keeps the others. The longest outage comes first. */
function write(row: readonly string[]): void {
  const file = path.join(PACKAGE, "docs/faults.md");
  const document = fs.readFileSync(file, "utf8");
  const former = [...document.matchAll(/^\| (.*) \|$/gm)].map(([, cells]) => cells!.split(" | "));
  const commit = execFileSync("git", ["rev-parse", "--short", "HEAD"], {
    cwd: PACKAGE,
    encoding: "utf8",
  }).trim();
  console.log(`measured at ${commit}: note that in bench/README.md`);
  const machine = `${os.availableParallelism()} × ${os.cpus()[0]?.model ?? "?"}`;
  const rows = new Map(
    [...former.slice(2), [...row, "next", machine]].map((cells) => [cells[0], cells]),
  );
  const outage = (cells: readonly string[]): number => parseFloat(cells[1]!);
  const faults = markdownTable(
    [...HEADS, "version", "machine"],
    [...rows.values()].sort((a, b) => outage(b) - outage(a)),
  );
  fs.writeFileSync(file, withSections(document, { faults }));
}

program(main);
