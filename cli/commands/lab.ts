import * as fs from "node:fs";
import * as path from "node:path";
import { execute } from "../../components/core/process";

/** Whether the stack's lab is on this machine. */
export function hasLab(stack: string): boolean {
  const folder = process.env.OPENSTACK_HA_STATE ?? "/var/lib/openstack-ha";
  return fs.existsSync(path.join(folder, "labs", stack, "lab.json"));
}

/** @param except Hosts that stay off. */
export function resume(stack: string, except: readonly string[] = []): Promise<number> {
  return execute("scripts/lab/lab", ["resume", stack, ...except]);
}

export function run(
  stack: string,
  _: unknown,
  verb: "power" | "prune" | "resume",
  ...args: readonly string[]
): Promise<number> {
  if (verb === "prune") return execute("scripts/lab/lab", ["prune"]);
  return verb === "resume" ? resume(stack) : execute("scripts/lab/lab", [verb, stack, ...args]);
}
