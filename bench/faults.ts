import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { type HostConfig, hostsWith } from "../components/config";
import type { Guest, Guests } from "../components/access/guests";
import { onHost } from "../components/access/ssh";
import { eventually, type Json, OpenStack } from "../components/access/openstack";
import { stretched } from "../components/core/time";
import { cloudHealth, problems } from "../components/guards/health";
import { program } from "../tools/program";
import {
  failures,
  hostsRunning,
  type Lab,
  longestGap,
  openHealthyLab,
  option,
  type Sample,
  seconds,
  sleep,
  Table,
  untilCalm,
  untilHealthy,
  vipHolder,
  worstGap,
} from "../test/support/lab";
import { LONGEST_WAIT_SECONDS } from "./activities";
import { type Action, COMMON, type Fault, faults, MIGRATED, shell } from "./fault-list";
import { FAULT_TABLE, withRow } from "./fault-table";
import { computeOnly, moveTo, spared } from "./placing";
import { failoverClients, Pinger, stopWhenAllAnswer, WARM_UP_SECONDS, withServers } from "./watch";
import { PACKAGE } from "../components/util/paths";

/**
 * One fault after the other, each on the host that it names, while clients use every API,
 * write to the database, send messages, ping a server and write to a volume. A round ends when every check is healthy again. After three
 * minutes, the benchmark undoes a fault that is still there, which counts as a person's repair. Ten minutes later, it fails.
 *
 *   npm run bench:faults -- [--stack dev] [--rounds 1] [--only REGEX] [--write]      --write: bench/faults.tsv
 */

const WINDOW_SECONDS = 30;
const HEALTHY_SECONDS = 180;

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
  const lab = await openHealthyLab();
  const only = new RegExp(option("only", ""));
  const all = await faults(lab);
  const chosen = all.filter(({ name }) => only.test(name));
  if (chosen.length === 0)
    throw new Error(
      `--only ${only.source} matches no fault of this lab. Fix: choose from\n${all.map(({ name }) => `  ${name}`).join("\n")}`,
    );
  const table = new Table(HEADS, [44, 22, 15, 18, 12, 4, 13]);
  await withServers(lab, async (servers) => {
    const pinged = await servers.boot("pinged");
    const writes = new VolumeClient(servers, await servers.boot("writes"));
    await servers.reached(pinged);
    await writes.start();
    // It may cut the host's power.
    const prepare = async (fault: Fault, action?: Action): Promise<void> => {
      if (!action) return;
      const host = await victim(lab, fault, pinged);
      for (const each of [pinged, writes.guest])
        await moveTo(spared(lab, [host]), lab, servers, each);
      await action(lab, host);
      await untilHealthy(lab, 600);
    };
    for (const fault of chosen) {
      const rounds: Round[] = [];
      await prepare(fault, fault.setUp);
      try {
        while (rounds.length < Number(option("rounds", "1"))) {
          await prepare(fault, fault.beforeRound);
          const round = await measure(lab, fault, servers, pinged, writes);
          rounds.push(round);
          console.error(
            `  round ${rounds.length} on ${round.host}: ${summary(fault, [round]).slice(1).join(" | ")}`,
          );
        }
      } finally {
        await prepare(fault, fault.tearDown);
      }
      const row = summary(fault, rounds);
      table.row(...row);
      if (option("write", "") === "true") write(lab, row);
    }
  });
}

async function victim(lab: Lab, { on }: Fault, server: Guest): Promise<HostConfig> {
  if (on === "compute") return computeOnly(lab)[0]!;
  if (on === "broker") return hostsWith(lab.cloud, "controller")[0]!;
  if (typeof on === "object")
    return eventually(`a host where this succeeds: ${on.leads}`, 60, () =>
      Promise.any(lab.cloud.hosts.map((host) => shell(on.leads)(lab, host).then(() => host))),
    );
  const name = await (on === "gateway" ? gateway(lab, server) : vipHolder(lab));
  return lab.cloud.hosts.find((host) => host.name === name)!;
}

/** A server that writes to a volume three times a second, and notes when. */
class VolumeClient {
  private device: string | undefined;

  constructor(
    private readonly servers: Guests,
    readonly guest: Guest,
  ) {}

  /** Again after the server has booted again. */
  async start(): Promise<void> {
    await this.servers.reached(this.guest);
    this.device ??= await this.servers.attach(this.guest, await this.servers.volume("volume"));
    // Only bash's builtins: to start programs that often costs an emulated server a quarter of a core.
    const loop = `while read -t 0.3 <>/tmp/never; :; do
        echo 1<>/volume/file && read now _ </proc/uptime && echo $now >>/tmp/writes
      done`;
    const mount = `mkfs.vfat ${this.device}; mkdir -p /volume; mount -o sync ${this.device} /volume`;
    await this.ssh(
      `sudo sh -ec '${mount}; rm -f /tmp/never /tmp/writes; mkfifo /tmp/never; touch /tmp/writes'`,
    );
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

/**
 * Send messages from a host that no fault hits.
 * @returns What stops that, and gives the longest time without one, and how many were lost.
 */
function messages(
  lab: Lab,
  host: HostConfig,
  window: number,
): () => Promise<{ gap: number; lost: number }> {
  const input = fs.readFileSync(path.join(PACKAGE, "bench/messages.py"), "utf8");
  const [stop, most] = [`/run/bench-${Date.now()}`, LONGEST_WAIT_SECONDS + window];
  const options = { input, limitSeconds: most + 90 };
  const answer = onHost(lab.stack, host, `python3 - ${stop} ${most} && rm -f ${stop}`, options);
  // Until it is awaited below.
  answer.catch(() => undefined);
  return async () => {
    await shell(`touch ${stop}`)(lab, host);
    const [gap, lost] = (await answer).split(" ").map(Number);
    return { gap: gap! * 1000, lost: lost! };
  };
}

async function measure(
  lab: Lab,
  fault: Fault,
  servers: Guests,
  server: Guest,
  volume: VolumeClient,
): Promise<Round> {
  // A live migration has a second, paused copy of the server on purpose.
  const hitsServer = fault.on === "compute" || fault.withServer;
  const canStartTwice = hitsServer && fault.heals !== MIGRATED;
  const host = await victim(lab, fault, server);
  const others = spared(lab, [host, ...(fault.alsoHits ?? [])]);
  const hitsAll = fault.stopsAllControllers && computeOnly(lab).length === 0;
  await moveTo(hitsServer ? [host] : others, lab, servers, server);
  await moveTo(others, lab, servers, volume.guest);
  await untilCalm();
  const window = fault.seconds ?? WINDOW_SECONDS;
  const { clients, writes } = await failoverClients(lab, fault);
  const pings = new Pinger(server.floating);
  await volume.longestGap();
  const activity = await fault.during?.(lab, host, servers);
  await activity?.start();
  for (const client of [...clients.values(), pings]) client.start();
  const stopMessages = hitsAll ? undefined : messages(lab, others[0]!, window);
  await (activity?.worstMoment?.() ?? sleep(WARM_UP_SECONDS * 1000));
  const event = Date.now();
  const counts: number[] = [];
  const looks =
    canStartTwice &&
    setInterval(() => void hostsRunning(server).then((count) => counts.push(count)), 2000);
  await fault.inject(lab, host);
  await sleep(event + window * 1000 - Date.now());
  const sent = stopMessages?.();
  // Until it is awaited below.
  sent?.catch(() => undefined);
  const until = await stopWhenAllAnswer(clients);
  if (fault.advice) await advises(lab, fault.advice);
  if (fault.isHardware) await fault.undo?.(lab, host);
  const { gap = 0, lost = 0 } = (await sent) ?? {};
  const worst = worstGap(clients, event, until);
  const [of, time] = gap > worst[1] ? ["messages", gap] : worst;
  let by = [fault.heals, await activity?.result()].filter(Boolean).join(". ");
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
  const unreachable = longestGap(pings.samples, event, end);
  if (hitsAll) await volume.start();
  return {
    host: host.name,
    outage: { of, time },
    requests: [...clients.values()]
      .flatMap(({ samples }) => samples)
      .filter(({ start }) => start > event && start <= until),
    unreachable,
    // Its server was off as long as the other one.
    volume: hitsAll ? unreachable : await volume.longestGap(),
    // This machine may still send to a wrong MAC address.
    lost: lost + (await eventually("an answer from the public VIP", 120, () => writes.lost())),
    healthy: end - event,
    by,
  };
}

/** @throws Error unless a failed check has this text. */
async function advises({ cloud }: Lab, advice: RegExp): Promise<void> {
  const found = problems(await cloudHealth(cloud)).join("; ");
  if (!advice.test(found)) throw new Error(`expected status to say ${advice.source}, got ${found}`);
}

/** The host that the server's packets to the external network take. Other routers may use other hosts. */
async function gateway(lab: Lab, { floating }: Guest): Promise<string> {
  const api = await OpenStack.admin(lab.outputs);
  const path = `/v2.0/floatingips?floating_ip_address=${floating}`;
  const [address] = await api.get<{ router_id: string }[]>("network", path, "floatingips");
  const sbctl = "ovn-sbctl --no-leader-only --bare";
  const ofRouter = `/v2.0/ports?device_id=${address!.router_id}&device_owner=network:router_gateway`;
  const [port] = await api.get<{ id: string }[]>("network", ofRouter, "ports");
  const chassis = `${sbctl} --columns=chassis find port_binding logical_port=cr-lrp-${port!.id}`;
  const [host] = hostsWith(lab.cloud, "controller");
  return (await shell(`${sbctl} --columns=hostname list chassis $(${chassis})`)(lab, host!)).trim();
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

/** In place of the fault's former row, so that a run of some faults keeps the others. */
function write({ cloud }: Lab, row: readonly string[]): void {
  const commit = execFileSync("git", ["rev-parse", "--short", "HEAD"], {
    cwd: PACKAGE,
    encoding: "utf8",
  }).trim();
  const machine = `${os.availableParallelism()} × ${os.cpus()[0]?.model ?? "?"}`;
  const timers = cloud.lab.serverTimers ? "servers" : "lab";
  const text = fs.readFileSync(FAULT_TABLE, "utf8");
  fs.writeFileSync(FAULT_TABLE, withRow(text, [timers, ...row, "next", machine, commit], COMMON));
  if (timers === "servers") console.log("to update docs/faults.md: npm run docs");
}

program(main);
