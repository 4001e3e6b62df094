import * as fs from "node:fs";
import * as http from "node:http";
import * as https from "node:https";
import { parseArgs } from "node:util";
import type { Cloud } from "../../components/config";
import { eventually, type OpenStack, tokenRequest } from "../../components/access/openstack";
import { onHost } from "../../components/access/ssh";
import type { Outputs } from "../../components/core/outputs";
import { collect } from "../../components/util/process";
import { stretched } from "../../components/core/time";
import { healthWithin, problems } from "../../components/guards/health";
import { stackCloud } from "../../cli/project/stack";
import { ROOT, scriptPath } from "../../components/util/paths";
import { stackOutputs } from "../../cli/project/state";

/** A deployed lab for benches and tests: its hosts, their power, and clients that send requests all the time. */

export interface Lab {
  readonly stack: string;
  readonly cloud: Cloud;
  readonly outputs: Outputs;
}

export function openLab(stack: string): Lab {
  return { stack, cloud: stackCloud(stack), outputs: stackOutputs(stack) };
}

/** The stack of `--stack`, by default $STACK or `usual`. @throws Error if it is no lab. */
export function labStack(usual = "dev"): string {
  const stack = option("stack", process.env.STACK ?? usual);
  if (stackCloud(stack).backend !== "lab")
    throw new Error(`${stack} is not a lab, and this causes outages. Fix: export STACK=${usual}`);
  return stack;
}

export async function openHealthyLab(usual?: string): Promise<Lab> {
  const lab = openLab(labStack(usual));
  await untilHealthy(lab, 120);
  return lab;
}

export const sleep = (ms: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, ms));

/** Seconds with one decimal of a time in milliseconds. */
export const seconds = (ms: number): string => (ms / 1000).toFixed(1);

/** The controller that holds the public VIP, from the first host that answers. */
export async function vipHolder({ cloud, stack }: Lab): Promise<string> {
  const command = "crm_resource --resource vip-public --locate --quiet";
  for (const host of cloud.hosts) {
    // One that is down doesn't know.
    const holder = await onHost(stack, host, command, { limitSeconds: 20 }).catch(() => "");
    if (holder.trim()) return holder.trim();
  }
  throw new Error("no controller reports which host holds the public VIP");
}

/** How many hosts run the server: all processes of a lab are on this machine, each host's in a cgroup. */
export async function hostsRunning({ id }: { readonly id: string }): Promise<number> {
  const command = `for pid in $(pgrep ^qemu-system); do grep -qzxF "$0" "/proc/$pid/cmdline" && grep ^0::/osha- "/proc/$pid/cgroup"; done 2>/dev/null | cut -d/ -f3 | sort -u | wc -l`;
  return Number((await collect("sh", ["-c", command, id])).stdout);
}

/** Off as a cut cable does it: the container's processes are gone at once. */
export function power({ stack }: Lab, state: "off" | "on", host: string): Promise<string> {
  return run(scriptPath("lab/lab"), ["power", stack, state, host], 60);
}

/**
 * Run a command while this process goes on; its standard output.
 * @throws Error with the end of its output, if it fails.
 */
export async function run(
  command: string,
  args: readonly string[],
  limitSeconds: number,
): Promise<string> {
  const options = { cwd: ROOT, timeout: limitSeconds * 1000 };
  const { status, stdout, stderr } = await collect(command, args, options);
  if (status !== 0)
    throw new Error(`${command} ${args.join(" ")} failed: ${stderr}\n${stdout.slice(-2000)}`);
  return stdout;
}

/** Milliseconds until every check of every host is healthy. @throws Error that names those that are not. */
export async function untilHealthy(lab: Lab, limitSeconds: number): Promise<number> {
  const start = Date.now();
  const wrong = problems(await healthWithin(lab.cloud, stretched(limitSeconds)));
  if (wrong.length === 0) return Date.now() - start;
  throw new Error(`not healthy after ${stretched(limitSeconds)} s: ${wrong.join("; ")}`);
}

/** The checks of the last round keep a small machine busy for a while. */
export async function untilCalm(): Promise<void> {
  await eventually("a processor with time to spare", 300, () => {
    const [, waiting] = /avg10=(\S+)/.exec(fs.readFileSync("/proc/pressure/cpu", "utf8"))!;
    return Promise.resolve(Number(waiting) < 50 || undefined);
  });
}

export interface Sample {
  /** Milliseconds since the epoch. */
  readonly start: number;
  readonly end: number;
  readonly ok: boolean;
  readonly detail: string;
}

interface Request {
  readonly url: string;
  readonly method: "GET" | "POST";
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
  /** The status of a good answer. */
  readonly good: number;
  readonly onGood?: () => void;
}

export const INTERVAL_MS = 500;

/** Sends a request twice a second, whether or not the last request has been answered. */
class HttpClient {
  readonly samples: Sample[] = [];
  private readonly asked: Promise<unknown>[] = [];
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly request: Request | (() => Request),
    private readonly timeout: number,
  ) {}

  start(): void {
    this.timer = setInterval(
      () => this.asked.push(this.ask().then((sample) => this.samples.push(sample))),
      INTERVAL_MS,
    );
  }

  async stop(): Promise<void> {
    clearInterval(this.timer);
    await Promise.all(this.asked);
    this.samples.sort((a, b) => a.start - b.start);
  }

  private ask(): Promise<Sample> {
    const start = Date.now();
    const { url, method, headers, body, good, onGood } =
      typeof this.request === "function" ? this.request() : this.request;
    return new Promise((resolve) => {
      const done = (ok: boolean, detail: string): void => {
        clearTimeout(limit);
        if (ok) onGood?.();
        resolve({ start, end: Date.now(), ok, detail });
      };
      const failed = (error: Error): void => {
        done(false, error.message);
      };
      // A connection of its own for each: a kept one would hide that no new ones are taken.
      const { request: send } = url.startsWith("https:") ? https : http;
      const request = send(url, { method, agent: false, headers }, (response) => {
        response.resume();
        response.on("error", failed);
        response.on("end", () => {
          done(response.statusCode === good, `HTTP ${String(response.statusCode)}`);
        });
      });
      const limit = setTimeout(() => {
        request.destroy();
        done(false, "timeout");
      }, this.timeout);
      request.on("error", failed);
      request.end(body);
    });
  }
}

/** Requests tokens through the public VIP. */
export class TokenClient extends HttpClient {
  constructor({ outputs }: Lab, timeout = 3000) {
    const request = {
      url: `${outputs.authUrl}/auth/tokens`,
      method: "POST",
      headers: { "content-type": "application/json" },
      body: tokenRequest({ user: "admin", password: outputs.adminPassword, project: "admin" }),
      good: 201,
    } as const;
    super(request, timeout);
  }
}

/** Gets a list from an API. */
export class ListClient extends HttpClient {
  constructor(api: OpenStack, type: string, path: string) {
    const url = `${api.endpoint(type)}${path}`;
    super({ url, method: "GET", headers: { "x-auth-token": api.header }, good: 200 }, 5000);
  }
}

const PROVIDERS = "/resource_providers";

/** Writes to the database, by creating empty resource providers in Placement, and knows which were confirmed. */
export class WriteClient extends HttpClient {
  private readonly confirmed: string[] = [];

  constructor(
    private readonly api: OpenStack,
    private readonly prefix: string,
  ) {
    let count = 0;
    super(() => {
      const name = `${prefix}-${count++}`;
      const body = JSON.stringify({ name });
      const headers = { "content-type": "application/json", "x-auth-token": api.header };
      const url = `${api.endpoint("placement")}${PROVIDERS}`;
      return {
        url,
        method: "POST",
        headers,
        body,
        good: 201,
        onGood: () => this.confirmed.push(name),
      };
    }, 5000);
  }

  /** How many confirmed writes are not there. Tries to remove them all. */
  async lost(): Promise<number> {
    const all = await this.api.get<{ name: string; uuid: string }[]>(
      "placement",
      PROVIDERS,
      "resource_providers",
    );
    const found = all.filter(({ name }) => name.startsWith(this.prefix));
    await Promise.allSettled(
      found.map(({ uuid }) => this.api.remove("placement", `${PROVIDERS}/${uuid}`)),
    );
    return this.confirmed.filter((each) => !found.some(({ name }) => name === each)).length;
  }
}

/** The longest time in milliseconds without a good answer, from an event to the last answer, or to `until`. */
export function longestGap(samples: readonly Sample[], event: number, until?: number): number {
  const ends = samples
    .filter((sample) => sample.ok && sample.end > event && sample.end <= (until ?? sample.end))
    .map((each) => each.end);
  return [event, ...ends.sort((a, b) => a - b), ...(until === undefined ? [] : [until])].reduce(
    (longest, end, i, all) => Math.max(longest, end - (all[i - 1] ?? end)),
    0,
  );
}

/** The client with the longest gap, and that gap. */
export function worstGap(
  clients: Iterable<readonly [string, { readonly samples: readonly Sample[] }]>,
  event: number,
  until: number,
): readonly [string, number] {
  return [...clients]
    .map(([name, { samples }]) => [name, longestGap(samples, event, until)] as const)
    .reduce((a, b) => (b[1] > a[1] ? b : a));
}

/** Of the requests that were sent in a time: failed/all. */
export function failures(samples: readonly Sample[], from: number, to: number): string {
  const sent = samples.filter((sample) => sample.start > from && sample.start <= to);
  return `${sent.filter((sample) => !sample.ok).length}/${sent.length}`;
}

/** A table that prints each row at once, since a bench takes minutes. */
export class Table {
  private readonly widths: readonly number[];

  /** @param least Widths of columns that need more than their head. */
  constructor(heads: readonly string[], least: readonly number[] = []) {
    this.widths = heads.map((head, i) => Math.max(head.length, least[i] ?? 0));
    this.row(...heads);
  }

  row(...cells: readonly (string | number)[]): void {
    const padded = cells.map((cell, i) => String(cell).padEnd(this.widths[i] ?? 0));
    console.log(padded.join("  ").trimEnd());
  }
}

/** An option of the command line. @throws Error if there is another one that no bench has. */
export function option(name: OptionName, fallback: string): string {
  return String(parseArgs({ options: OPTIONS }).values[name] ?? fallback);
}

const TEXT = { type: "string" } as const;
const OPTIONS = {
  ...{ id: TEXT, longest: TEXT, lost: TEXT, minutes: TEXT, new: TEXT, only: TEXT, option: TEXT },
  ...{ rounds: TEXT, stack: { ...TEXT, short: "s" }, times: TEXT, value: TEXT },
  ...{ against: TEXT, hosts: TEXT, rates: TEXT, serves: TEXT },
  write: { type: "boolean" },
} as const;
type OptionName = keyof typeof OPTIONS;

/** What a command of ./cloud prints. @throws Error if it fails. */
export function printed(command: string): Promise<string> {
  return run("./cloud", command.split(" "), stretched(1200));
}
