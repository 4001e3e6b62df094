import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { ROOT } from "../../components/util/paths";
import { NO_STACK, ownBackend, ownFolder, pulumi, qualified } from "../../components/core/pulumi";
import { endOrphans } from "../../components/procedures/orphans";
import { projectName } from "./name";
import { quoted } from "../../components/util/text";

/** Where Pulumi keeps the state, and what a killed pulumi leaves there. Pulumi meets that before it runs the program. */

/** By Pulumi.yaml or a login. */
let chosen: string | undefined;

function backendUrl(): string {
  const { PULUMI_BACKEND_URL: named = "" } = process.env;
  return named || (chosen ??= (JSON.parse(pulumi(["whoami", "--json"])) as { url: string }).url);
}

/** For messages: without a password or parameters. */
export function backendName(): string {
  return backendUrl().replace(/\/\/[^/]*@|\?.*/g, (part) => (part.startsWith("?") ? "" : "//"));
}

/**
 * A cloud in the default folder stays there until Pulumi's own backend has it. Earlier versions put it there although Pulumi.yaml named
 * a backend, and a person can log in later.
 */
export function followOwnState(stack: string): void {
  if (process.env.PULUMI_BACKEND_URL || qualified(stack) !== stack) return;
  const file = path.join(ownFolder(), "backend/.pulumi/stacks", projectName(), `${stack}.json`);
  if (!fs.existsSync(file) || !hasResources(stack, { PULUMI_BACKEND_URL: ownBackend() })) return;
  const has = `warning: the state of ${stack} is in ${ownBackend()}`;
  const guide = "(docs/state.md#move-the-state)";
  try {
    if (backendPath("stacks", projectName(), `${stack}.json`) === file) return;
    if (hasResources(stack)) {
      console.error(
        `${has}, and also in ${backendName()}, which Pulumi and this command use. Fix: remove the one that is out of date ${guide}`,
      );
      return;
    }
  } catch (error) {
    // `./cloud pulumi login` has to work.
    console.error(
      `${has}, but Pulumi uses another backend: ${(error as Error).message}. Fix: for that folder, export PULUMI_BACKEND_URL=${ownBackend()}`,
    );
    return;
  }
  console.error(
    `${has}, so this command uses it. Plain pulumi looks in ${backendName()}, which has none. Fix: move it there ${guide}`,
  );
  process.env.PULUMI_BACKEND_URL = ownBackend();
}

function hasResources(stack: string, env: NodeJS.ProcessEnv = {}): boolean {
  try {
    const { deployment } = JSON.parse(
      pulumi(["stack", "export", "--stack", stack], "", { env }),
    ) as {
      deployment: { resources?: unknown[] } | null;
    };
    // A preview or a refused update can leave the stack's own resource.
    return (deployment?.resources ?? []).length > 1;
  } catch (error) {
    if ((error as Error).message.includes(NO_STACK)) return false;
    throw error;
  }
}

/** Frees a stack of the processes and the lock of a pulumi that was killed on this machine. */
export async function unlock(stack: string): Promise<void> {
  const isLocked = await wasKilled(stack);
  const ended = await endOrphans();
  if (ended) console.error(ended);
  if (!isLocked) return;
  restoreState(stack);
  pulumi(["cancel", "--yes", "--stack", stack]);
}

/** Where a file backend keeps a thing of this project; undefined where the backend is another. */
function backendPath(...parts: readonly string[]): string | undefined {
  const [, folder] = /^file:\/\/([^?]*)/.exec(backendUrl()) ?? [];
  if (folder === undefined) return undefined;
  const expanded = folder.replace(/^~/, () => os.userInfo().homedir);
  return path.resolve(ROOT, expanded, ".pulumi", ...parts);
}

/** What to say of a state that Pulumi can't load. A full disk or a power cut can leave half a file. */
export function brokenState(stack: string, reason: string): string {
  const file = backendPath("stacks", projectName(), `${stack}.json`);
  const guide = "docs/state.md#if-the-state-is-damaged";
  if (file === undefined || !fs.existsSync(file) || isJson(file))
    return `the state of ${stack} in ${backendName()} can't be read (${reason}). Fix: see ${guide}`;
  const backup = `${file}.bak`;
  const fix =
    fs.existsSync(backup) && isJson(backup)
      ? `Pulumi's copy of the write before it is whole. Fix: cp ${quoted(backup)} ${quoted(file)}, then run ./cloud up`
      : `${backup} is no whole copy either. Fix: take an older one`;
  return `the state of ${stack} is only half written: ${file}. ${fix} (${guide})`;
}

function isJson(file: string): boolean {
  try {
    JSON.parse(fs.readFileSync(file, "utf8"));
    return true;
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}

/** Whether there are locks that were taken on this machine, and none of the processes that took them lives. */
async function wasKilled(stack: string): Promise<boolean> {
  const folder = backendPath("locks/organization", projectName(), stack);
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
  const file = backendPath("stacks", projectName(), `${stack}.json`)!;
  for (const note of [`${file}.attrs`, `${file}.bak.attrs`])
    if (fs.existsSync(note) && fs.statSync(note).size === 0) fs.rmSync(note);
  if (fs.existsSync(file) || !fs.existsSync(`${file}.bak`)) return;
  fs.copyFileSync(`${file}.bak`, `${file}.new`);
  fs.renameSync(`${file}.new`, file);
}
