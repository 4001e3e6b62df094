import { spawn, type SpawnOptions } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as path from "node:path";
import { text } from "node:stream/consumers";

/** What a command costs, together with all processes that it starts. */

export interface Usage {
  readonly seconds: number;
  /** The most that its processes had at once. */
  readonly gib: number;
  /** Seconds of CPU time by program, the largest first. */
  readonly cpu: readonly (readonly [program: string, seconds: number])[];
  readonly stdout: string;
}

const SAMPLE_MS = 250;
/** The units of /proc/PID/stat on x86-64. */
const [TICKS, PAGE] = [100, 4096];

interface Process {
  readonly id: number;
  readonly parent: number;
  readonly name: string;
  readonly seconds: number;
  readonly bytes: number;
}

export function processes(): Process[] {
  return fs
    .readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((id) => {
      const [, name, rest] = /\((.*)\) (.*)/.exec(procFile(id, "stat")) ?? [];
      if (name === undefined) return [];
      const field = (number: number): number => Number(rest!.split(" ")[number - 3]);
      const seconds = (field(14) + field(15)) / TICKS;
      return { id: Number(id), parent: field(4), name, seconds, bytes: field(24) * PAGE };
    });
}

/** Empty if the process has ended. */
export function procFile(id: number | string, name: string): string {
  try {
    return fs.readFileSync(`/proc/${id}/${name}`, "utf8");
  } catch (error) {
    if (!["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code!)) throw error;
    return "";
  }
}

/** Undefined for one that is ending. Node runs the command, the language host and the program. */
function programOf({ id }: Process): string | undefined {
  const line = procFile(id, "cmdline");
  if (line.includes("--monitor")) return "the program";
  if (/cli\/(main\.ts|openstack-ha\.js)/.test(line)) return "./cloud";
  return path.basename(line.split(/[\0 ]/)[0]!) || undefined;
}

/** @throws Error if the command fails. */
export async function measured(line: readonly string[], options: SpawnOptions): Promise<Usage> {
  const began = Date.now();
  const child = spawn(line[0]!, line.slice(1), { ...options, stdio: ["ignore", "pipe", "pipe"] });
  const seen = new Map<number, readonly [string, number]>();
  let most = 0;
  const timer = setInterval(() => {
    const all = processes();
    const own = all.filter(({ id }) => id === child.pid);
    for (const { id } of own) own.push(...all.filter(({ parent }) => parent === id));
    most = Math.max(most, sum(own.map(({ bytes }) => bytes)));
    for (const each of own) {
      const name = programOf(each);
      if (name) seen.set(each.id, [name, each.seconds]);
    }
  }, SAMPLE_MS);
  const [stdout, stderr, [status]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close") as Promise<[number | null]>,
  ]).finally(() => {
    clearInterval(timer);
  });
  if (status !== 0) throw new Error(`${line.join(" ")} failed:\n${stdout.slice(-2000)}${stderr}`);
  return {
    seconds: (Date.now() - began) / 1000,
    gib: most / 2 ** 30,
    cpu: totals(seen.values()),
    stdout,
  };
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** Added up by name, the largest first. */
export function totals(parts: Iterable<readonly [string, number]>): [string, number][] {
  const found = new Map<string, number>();
  for (const [name, value] of parts) found.set(name, (found.get(name) ?? 0) + value);
  return [...found].sort(([, a], [, b]) => b - a);
}

/** `pulumi 12.0, the program 8.1` */
export function largest(parts: Usage["cpu"], count = 4, digits = 1): string {
  return parts
    .slice(0, count)
    .map(([name, value]) => `${name} ${value.toFixed(digits)}`)
    .join(", ");
}
