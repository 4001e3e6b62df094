import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { pulumi } from "../../components/core/pulumi";
import { projectName } from "./name";

/** What a killed pulumi leaves in a file backend. Pulumi meets it before it runs the program, so the program can't clear it. */

/** Frees a stack of the lock of a pulumi that was killed on this machine. */
export async function unlock(stack: string): Promise<void> {
  if (!(await wasKilled(stack))) return;
  restoreState(stack);
  pulumi(["cancel", "--yes", "--stack", stack]);
}

/** Where a file backend keeps a thing of this project; undefined where the backend is another. */
function backendPath(...parts: readonly string[]): string | undefined {
  const [, folder] = /^file:\/\/(.*)/.exec(process.env.PULUMI_BACKEND_URL ?? "") ?? [];
  return folder && path.join(folder, ".pulumi", ...parts);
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
