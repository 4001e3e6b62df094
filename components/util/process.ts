import { type ChildProcess, spawn, type SpawnOptionsWithoutStdio } from "node:child_process";
import { once } from "node:events";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { setTimeout } from "node:timers/promises";
import { ROOT } from "./paths";

/** How a program ended, and what it printed. */
export interface Outcome {
  /** Null if a signal ended it, or its timeout. */
  readonly status: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** When its first output came, in seconds since 1970. */
  readonly firstOutput: number;
}

export interface CollectOptions extends SpawnOptionsWithoutStdio {
  readonly input?: Buffer | Readable | string;
  readonly onStart?: ((child: ChildProcess) => void) | undefined;
  /** Gets what it prints on either stream, as it comes. */
  readonly onOutput?: ((data: Buffer) => void) | undefined;
}

export const STDERR = 2;

/** Runs another program for a person, in the project's folder. Returns its exit code. */
export async function execute(
  program: string,
  args: readonly string[],
  stdout: "inherit" | typeof STDERR = "inherit",
): Promise<number> {
  const child = spawn(program, args, { cwd: ROOT, stdio: ["inherit", stdout, "inherit"] });
  // A terminal interrupts the program too, which decides. Other programs end only this process.
  const interrupted = (): void => undefined;
  const terminated = (): void => void child.kill();
  process.on("SIGINT", interrupted).on("SIGTERM", terminated);
  try {
    const [status] = (await once(child, "exit")) as [number | null];
    return status ?? 2;
  } finally {
    process.off("SIGINT", interrupted).off("SIGTERM", terminated);
  }
}

/** Between two logins: an SSH server drops some of more than ten at once, and a bastion gets those of all hosts. */
const LOGIN_MS = 50;
let nextLogin = 0;

/**
 * Runs a program, and collects what it prints.
 * @throws Error if there is no such program.
 */
export async function collect(
  program: string,
  args: readonly string[],
  { input = "", onOutput, onStart, ...options }: CollectOptions = {},
): Promise<Outcome> {
  if (program === "ssh") {
    const now = Date.now();
    nextLogin = Math.max(now, nextLogin + LOGIN_MS);
    await setTimeout(nextLogin - now);
  }
  const child = spawn(program, args, options);
  onStart?.(child);
  if (onOutput) for (const stream of [child.stdout, child.stderr]) stream.on("data", onOutput);
  let firstOutput = 0;
  child.stdout.once("data", () => (firstOutput = Date.now() / 1000));
  // It may end before it has read everything.
  child.stdin.on("error", () => undefined);
  if (input instanceof Readable) input.pipe(child.stdin);
  else child.stdin.end(input);
  const [stdout, stderr, [status]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close") as Promise<[number | null]>,
  ]);
  // ssh catches the signal, and ends as if it had not reached its host.
  const isLate = options.timeout !== undefined && child.killed;
  return { status: isLate ? null : status, stdout, stderr, firstOutput };
}
