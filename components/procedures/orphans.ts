import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import { foldersUp, ROOT } from "../util/paths";
import { ifAlive, type Process, processes } from "../core/processes";

/**
 * What a killed Pulumi left running in this project. Each plugin leads a process group, with its local commands or the program, and
 * takes minutes to miss its engine. Steps that have reached a host are left to that host's lock.
 */

/** For each signal. Chosen: a script has to remove its mounts. */
const GRACE_MS = 30_000;
/** In /proc/net/tcp. */
const LISTEN = "0A";

/**
 * Ends those processes, so that two runs don't overlap.
 * @returns a line for the operator, if there were any.
 * @throws Error if one doesn't end.
 */
export async function endOrphans(project = ROOT): Promise<string | undefined> {
  const folder = fs.realpathSync(project);
  const plugins = processes().filter(({ group, pid }) => pid === group && isOrphan(pid, folder));
  if (plugins.length === 0) return undefined;
  const groups = new Set(plugins.map(({ group }) => group));
  for (const signal of ["SIGTERM", "SIGKILL"]) {
    for (const { pid } of members(groups)) ifAlive(() => process.kill(pid, signal));
    for (const end = Date.now() + GRACE_MS; Date.now() < end;) {
      if (members(groups).length === 0) return "ended the plugins and commands of a killed pulumi";
      await setTimeout(100);
    }
  }
  const left = members(groups).map(({ pid }) => pid);
  throw new Error(
    `processes of a killed pulumi still run: ${left.join(", ")}. Fix: end them, and run the command again`,
  );
}

/** Adds the groups that their children have opened, as `timeout` does. */
function members(groups: Set<number>): Process[] {
  const all = processes();
  const found = all.filter(({ group }) => groups.has(group));
  const leaders = all.filter(
    ({ group, parent, pid }) =>
      pid === group && !groups.has(group) && found.some((each) => each.pid === parent),
  );
  for (const { group } of leaders) groups.add(group);
  return leaders.length > 0 ? members(groups) : found;
}

/** A plugin gets its engine's address as an argument. The engine is gone if nothing listens there. */
function isOrphan(pid: number, project: string): boolean {
  const read = (file: string): string => fs.readFileSync(`/proc/${pid}/${file}`, "utf8");
  const check = (): boolean => {
    const [, port] =
      /(?:pulumi-resource-|language-nodejs).*\0(?:127\.0\.0\.1):(\d+)\0/.exec(read("cmdline")) ??
      [];
    if (port === undefined) return false;
    const folders = foldersUp(fs.readlinkSync(`/proc/${pid}/cwd`));
    if (folders.find((each) => fs.existsSync(path.join(each, "Pulumi.yaml"))) !== project)
      return false;
    const hex = Number(port).toString(16).toUpperCase().padStart(4, "0");
    return !new RegExp(`:${hex} \\S+ ${LISTEN} `).test(read("net/tcp"));
  };
  return ifAlive(check) ?? false;
}
