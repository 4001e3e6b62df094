import * as fs from "node:fs";
import * as path from "node:path";
import { ifAlive, type Process, processes } from "./processes";

/**
 * The processes of Pulumi's plugin `command` that serve this update. The engine waits for each command that it has begun, and the plugin
 * ends no remote one. So to end a step, the program has to end the plugin (docs/decisions/0061).
 */

export interface Plugin {
  readonly runsLocalCommand: boolean;
  /** Fails all of its commands. Pulumi then saves the state and frees its lock, as after any failed step. */
  end(): void;
}

/** Undefined if there is no /proc, or no engine has started this program. */
export function commandPlugin(): Plugin | undefined {
  const all = processes();
  const find = (wanted: number): Process | undefined => all.find(({ pid }) => pid === wanted);
  let engine = find(process.ppid);
  while (engine && !runs(engine, "pulumi")) engine = find(engine.parent);
  const plugins = all.filter(
    (each) => each.parent === engine?.pid && runs(each, "pulumi-resource-command"),
  );
  if (plugins.length === 0) return undefined;
  return {
    runsLocalCommand: all.some(({ parent }) => plugins.some(({ pid }) => pid === parent)),
    end: () => {
      // Its local commands are in its group.
      for (const { group, pid } of plugins) ifAlive(() => process.kill(group === pid ? -pid : pid));
    },
  };
}

function runs({ name, pid }: Process, program: string): boolean {
  if (!program.startsWith(name)) return false;
  const line = ifAlive(() => fs.readFileSync(`/proc/${pid}/cmdline`, "utf8")) ?? "";
  return path.basename(line.split("\0")[0]!) === program;
}
