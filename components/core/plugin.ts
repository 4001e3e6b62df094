import * as fs from "node:fs";
import * as path from "node:path";

/**
 * The processes of Pulumi's plugin `command` that serve this update. The engine waits for each command that it has begun, and the plugin
 * ends no remote one. So to end a step, the program has to end the plugin (docs/decisions/0061).
 */

interface Process {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly program: string;
}

export interface Plugin {
  readonly runsLocalCommand: boolean;
  /** Fails all of its commands. Pulumi then saves the state and frees its lock, as after any failed step. */
  end(): void;
}

/** Undefined if there is no /proc, or no engine has started this program. */
export function commandPlugin(): Plugin | undefined {
  const all = processes();
  let engine = all.get(process.ppid);
  while (engine && engine.program !== "pulumi") engine = all.get(engine.parent);
  const plugins = [...all.values()].filter(
    ({ parent, program }) => parent === engine?.pid && program === "pulumi-resource-command",
  );
  if (plugins.length === 0) return undefined;
  return {
    runsLocalCommand: [...all.values()].some(({ parent }) =>
      plugins.some(({ pid }) => pid === parent),
    ),
    end: () => {
      // Its local commands are in its group.
      for (const { group, pid } of plugins) ifAlive(() => process.kill(group === pid ? -pid : pid));
    },
  };
}

function processes(): ReadonlyMap<number, Process> {
  const names = fs.existsSync("/proc/self/stat") ? fs.readdirSync("/proc") : [];
  const found = names
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => ifAlive(() => read(Number(name))) ?? []);
  return new Map(found.map((each) => [each.pid, each]));
}

function read(pid: number): Process {
  const stat = fs.readFileSync(`/proc/${pid}/stat`, "utf8");
  const [, parent, group] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  // The name in `stat` is cut off after 15 characters.
  const [program = ""] = stat.includes(" (pulumi")
    ? fs.readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0")
    : [];
  return { pid, parent: Number(parent), group: Number(group), program: path.basename(program) };
}

/** Undefined for a process that has just ended, or is hidden from this account. */
function ifAlive<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    const { code = "" } = error as NodeJS.ErrnoException;
    if (["ENOENT", "ESRCH", "EACCES", "EPERM"].includes(code)) return undefined;
    throw error;
  }
}
