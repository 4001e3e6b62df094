import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import * as readline from "node:readline";
import { type Guests, withGuests } from "../components/access/guests";
import { OpenStack } from "../components/access/openstack";
import { nameOf, parsePlan } from "../plan/plan";
import {
  failures,
  INTERVAL_MS,
  type Lab,
  ListClient,
  openLab,
  run,
  type Sample,
  seconds,
  sleep,
  Table,
  TokenClient,
  untilHealthy,
  worstGap,
  WriteClient,
} from "../test/support/lab";
import { PARALLEL } from "../components/core/pulumi";

/** What users of a cloud notice while it changes: failed requests and lost pings. */

export interface Watcher {
  /** In the order in which they were sent. */
  readonly samples: readonly Sample[];
  start(): void;
  stop(): Promise<void>;
}

/** Requests before and after a change: HAProxy may notice a stopped server only after the step has ended. */
const AROUND_MS = 5000;

export class ChangeTable {
  private readonly table = new Table(
    ["change", "resources", "up", "requests failed", "pings lost", "longest gap", "healthy after"],
    [32, 9, 7, 15, 10, 14],
  );

  constructor(private readonly stack: string) {}

  /** Run `pulumi up` and print a row: what failed meanwhile, of API requests and of pings to a server that stays. */
  async up(what: string, address?: string): Promise<void> {
    const lab = openLab(this.stack);
    const changed = await changedResources(this.stack);
    if (!changed.length) throw new Error(`${what}: expected changed resources, got none`);
    const pings = address === undefined ? undefined : new Pinger(address);
    const watchers = new Map<string, Watcher>([
      ...apiClients(lab, await OpenStack.admin(lab.outputs)),
      ...(pings ? [["ping", pings] as const] : []),
    ]);
    for (const watcher of watchers.values()) watcher.start();
    let event: number;
    let up: number;
    try {
      await sleep(AROUND_MS);
      event = Date.now();
      await pulumi(
        this.stack,
        ...["up", "--yes", "--skip-preview", "--suppress-outputs", "--parallel", String(PARALLEL)],
      );
      up = Date.now() - event;
      await sleep(AROUND_MS);
    } finally {
      await Promise.all([...watchers.values()].map((watcher) => watcher.stop()));
    }
    const end = event + up + AROUND_MS;
    const [kind, gap] = worstGap(watchers, event, end);
    const requests = [...watchers].flatMap(([name, { samples }]) =>
      name === "ping" ? [] : samples,
    );
    // The checks connect to new hosts by the files that this writes.
    await run("./cloud", ["credentials", "--stack", this.stack], 300);
    this.table.row(
      what,
      changed.length,
      `${seconds(up)} s`,
      failures(requests, event, end),
      pings ? failures(pings.samples, event, end) : "-",
      `${kind} ${seconds(gap)} s`,
      `${seconds(await untilHealthy(openLab(this.stack), 600))} s`,
    );
  }
}

const NETWORKS = "/v2.0/networks";
const USUAL_LISTS = { nova: "/servers", neutron: NETWORKS };
/** They read the database too, with a quarter of the CPU time. With the usual ones, a slow machine has no time left for a failover. */
const CHEAP_LISTS = { nova: "/flavors", neutron: "/v2.0/address-scopes" };

export function apiClients(lab: Lab, api: OpenStack, lists = USUAL_LISTS): [string, Watcher][] {
  return [
    ["token", new TokenClient(lab)],
    ["nova", new ListClient(api, "compute", lists.nova)],
    ["neutron", new ListClient(api, "network", lists.neutron)],
    ["cinder", new ListClient(api, "volumev3", "/volumes")],
    ["glance", new ListClient(api, "image", "/v2/images")],
  ];
}

/** Before a fault: the clients start, and the APIs validate their token. */
export const WARM_UP_SECONDS = 5;

/** A client for each API, and one that writes to the database. */
export async function failoverClients(
  lab: Lab,
  { withNetworkClient = false } = {},
): Promise<{ clients: Map<string, Watcher>; writes: WriteClient }> {
  const api = await OpenStack.admin(lab.outputs);
  const writes = new WriteClient(api, `failover-${Date.now()}`);
  const clients = new Map(apiClients(lab, api, CHEAP_LISTS)).set("writes", writes);
  if (withNetworkClient) clients.set("networks", new NetworkClient(api));
  return { clients, writes };
}

/** Stop when each client has an answer again, or after five minutes: an outage is measured to its end. @returns When that was. */
export async function stopWhenAllAnswer(clients: ReadonlyMap<string, Watcher>): Promise<number> {
  const all = [...clients.values()];
  const since = Date.now();
  const answers = ({ samples }: Watcher): boolean =>
    samples.some(({ ok, end }) => ok && end > since);
  while (!all.every(answers) && Date.now() < since + 300_000) await sleep(100);
  const until = Date.now();
  await Promise.all(all.map((client) => client.stop()));
  return until;
}

/** @throws Error if a change is pending: it would be part of what is measured. */
export async function expectNoChange(stack: string): Promise<void> {
  const changed = await changedResources(stack);
  if (changed.length)
    throw new Error(
      `expected no pending change, got ${changed.length} (${changed.slice(0, 5).join(", ")}). Fix: ./cloud up`,
    );
}

async function changedResources(stack: string): Promise<string[]> {
  const { steps } = parsePlan(await pulumi(stack, "preview", "--json"));
  return steps.filter(({ op }) => op !== "same").map(({ urn }) => nameOf(urn));
}

export function pulumi(stack: string, ...args: readonly string[]): Promise<string> {
  return run("pulumi", [...args, "--stack", stack], 3600);
}

/** Work with servers of the bench's own, which are removed at the end. */
export async function withServers(
  lab: Lab,
  work: (servers: Guests) => Promise<void>,
): Promise<void> {
  if (spawnSync("ping", ["-V"], { stdio: "ignore" }).status !== 0)
    throw new Error("ping is missing. Fix: apt-get install -y iputils-ping");
  await withGuests(await OpenStack.admin(lab.outputs), "bench", work);
}

const NETWORK = { name: "bench-changes" };

/** Creates and deletes one network after the other. Unlike a list, that needs OVN's northbound database. */
class NetworkClient implements Watcher {
  readonly samples: Sample[] = [];
  private stopped = false;
  private done = Promise.resolve();

  constructor(private readonly api: OpenStack) {}

  start(): void {
    this.done = this.work();
  }

  async stop(): Promise<void> {
    this.stopped = true;
    await this.done;
    await this.api.removeAll("network", NETWORKS, "networks", ({ name }) => name === NETWORK.name);
  }

  private async work(): Promise<void> {
    let id: string | undefined;
    while (!this.stopped) {
      const start = Date.now();
      try {
        const { network } = await (id === undefined
          ? this.api.ask("POST", "network", NETWORKS, { network: NETWORK })
          : this.api.ask("DELETE", "network", `${NETWORKS}/${id}`));
        id = (network as { id: string } | undefined)?.id;
        this.samples.push({ start, end: Date.now(), ok: true, detail: "" });
      } catch (error) {
        id = undefined;
        this.samples.push({ start, end: Date.now(), ok: false, detail: String(error) });
      }
      await sleep(INTERVAL_MS);
    }
  }
}

const PING_MS = 200;

/** One ping process that sends five packets a second. A lost packet is a request that failed. */
export class Pinger implements Watcher {
  private readonly bySequence = new Map<number, Sample>();
  private child: ChildProcess | undefined;
  private errors = "";

  constructor(private readonly address: string) {}

  get samples(): readonly Sample[] {
    return [...this.bySequence].sort(([a], [b]) => a - b).map(([, sample]) => sample);
  }

  start(): void {
    // -D: when each line was printed; -O: a line for each packet without an answer when the next is sent. Without -w: it would end at the first
    // router's error.
    const args = ["-n", "-D", "-O", "-i", String(PING_MS / 1000)];
    const child = spawn("ping", [...args, this.address], { stdio: ["ignore", "pipe", "pipe"] });
    this.child = child;
    child.on("error", (error) => (this.errors = error.message));
    child.stderr.on("data", (data: Buffer) => (this.errors = data.toString()));
    readline.createInterface({ input: child.stdout }).on("line", (line) => {
      this.read(line);
    });
  }

  private read(line: string): void {
    const packet = /^\[(\d+\.\d+)\] .*icmp_seq=(\d+)/.exec(line);
    if (!packet) return;
    const end = Number(packet[1]) * 1000;
    const sequence = Number(packet[2]);
    // A late answer counts. A second one does not, nor does a router's error.
    if (this.bySequence.get(sequence)?.ok) return;
    const took = / time=([\d.]+) ms/.exec(line);
    this.bySequence.set(sequence, {
      start: end - (took ? Number(took[1]) : PING_MS),
      end,
      ok: took !== null,
      detail: took ? "" : line,
    });
  }

  /** @throws Error if ping ended before. */
  async stop(): Promise<void> {
    const { child } = this;
    if (!child) return;
    this.child = undefined;
    const ended = child.exitCode !== null || child.signalCode !== null;
    child.kill("SIGTERM");
    // The answer to the last packet.
    await sleep(100);
    if (ended) throw new Error(`ping of ${this.address} ended early: ${this.errors.trim()}`);
  }
}
