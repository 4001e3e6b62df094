import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { CommandError, LocalWorkspace, Stack, StackNotFoundError } from "@pulumi/pulumi/automation";
import { type KnownHost, knownHosts } from "../../components/guards/host-life";
import { Problem } from "../program";
import type { Progress } from "../progress";
import { ROOT, NAMESPACE } from "../../components/core/paths";
import { pulumi } from "./pulumi";

/** Pulumi's engine on a stack, by its Automation API. */

/** The rules that a plan has to keep. */
export const POLICIES = [path.join(ROOT, "policy")];

/** A stack, and what its last update left. */
interface Opened {
  readonly stack: Stack;
  readonly known: readonly KnownHost[];
  /** Whether something was begun, and not noted as done. */
  readonly pending: boolean;
}

/** Creates the stack on its first use, and frees it of what a killed pulumi left. */
export async function openStack(name: string): Promise<Opened> {
  const killed = await wasKilled(name);
  if (killed) restoreState(name);
  const workspace = await LocalWorkspace.create({ workDir: ROOT });
  // To select it would decide which cloud a person's next plain pulumi command changes.
  workspace.selectStack = () => Promise.resolve();
  const stack = await Stack.select(name, workspace);
  const state = await stack.exportStack().catch((error: unknown) => {
    if (!(error instanceof StackNotFoundError)) throw error;
    pulumi(["stack", "init", name, "--no-select"]);
    return { deployment: null };
  });
  if (killed) await stack.cancel();
  const { resources = [], pending_operations: pending = [] } = (state.deployment ?? {}) as {
    resources?: Parameters<typeof knownHosts>[0];
    pending_operations?: unknown[];
  };
  return { stack, known: knownHosts(resources), pending: pending.length > 0 };
}

/**
 * Runs one operation of the engine. Interrupting this command cancels it, once.
 * @throws Error that names the log. What went wrong has been printed.
 */
export async function operate<T>(
  progress: Progress,
  operation: (options: Progress["engine"] & { signal: AbortSignal }) => Promise<T>,
): Promise<T> {
  const cancel = new AbortController();
  const interrupted = (): void => undefined;
  const terminated = (): void => {
    cancel.abort();
  };
  // A terminal interrupts pulumi, too; other programs end only this process.
  process.on("SIGINT", interrupted).on("SIGTERM", terminated);
  try {
    return await operation({ ...progress.engine, signal: cancel.signal });
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    // A locked state, for one, is not among the events.
    const isSaid = [...progress.complaints].some((each) => each.startsWith("error"));
    const [, said = error.message] = / stderr: (.*)\n err\?: /s.exec(error.message) ?? [];
    const reason = isSaid ? "" : `${said.trim()}\n`;
    throw new Problem(
      `${reason}pulumi failed. Fix: see the errors above and ${progress.logFile}, then run the command again`,
      { cause: error },
    );
  } finally {
    progress.end();
    process.off("SIGINT", interrupted).off("SIGTERM", terminated);
  }
}

/** Where a file backend keeps a thing of this project; undefined where the backend is another. */
function backendPath(...parts: readonly string[]): string | undefined {
  const [, folder] = /^file:\/\/(.*)/.exec(process.env.PULUMI_BACKEND_URL ?? "") ?? [];
  return folder && path.join(folder, ".pulumi", ...parts);
}

/** Whether there are locks that were taken on this machine, and none of the processes that took them lives. */
async function wasKilled(stack: string): Promise<boolean> {
  const folder = backendPath("locks/organization", NAMESPACE, stack);
  // On a busy machine a process that was killed takes seconds to be gone.
  const end = Date.now() + 15_000;
  for (;;) {
    const locks = folder !== undefined && fs.existsSync(folder) ? fs.readdirSync(folder) : [];
    const owners = locks
      .flatMap((file) => {
        try {
          return JSON.parse(fs.readFileSync(path.join(folder!, file), "utf8")) as Lock;
        } catch {
          // Its owner has just taken it away.
          return [];
        }
      })
      .filter(({ hostname }) => hostname === os.hostname());
    if (owners.length === 0) return false;
    if (!owners.some(({ pid }) => lives(pid))) return true;
    if (Date.now() > end) return false;
    await setTimeout(500);
  }
}

interface Lock {
  readonly pid: number;
  readonly hostname: string;
}

/** A dead process can wait for its parent to notice (state Z). */
function lives(pid: number): boolean {
  return /^[^Z]/.test(
    spawnSync("ps", ["-o", "stat=", "-p", String(pid)], { encoding: "utf8" }).stdout,
  );
}

/**
 * A file backend sets the state aside before it writes the next one. A pulumi that is killed between the two leaves only what it
 * set aside. One that is killed while it notes a file's attributes leaves an empty note, with which nothing can be read.
 */
function restoreState(stack: string): void {
  const file = backendPath("stacks", NAMESPACE, `${stack}.json`)!;
  for (const note of [`${file}.attrs`, `${file}.bak.attrs`])
    if (fs.existsSync(note) && fs.statSync(note).size === 0) fs.rmSync(note);
  if (fs.existsSync(file) || !fs.existsSync(`${file}.bak`)) return;
  fs.copyFileSync(`${file}.bak`, `${file}.new`);
  fs.renameSync(`${file}.new`, file);
}
