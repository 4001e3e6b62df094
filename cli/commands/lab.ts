import { scriptPath } from "../../components/util/paths";
import { execute } from "../../components/util/process";
import { labOwner } from "../../components/hosts/lab-owner";
import { projectName } from "../project/name";
import { shortName } from "../../components/config/hosts";
import type { Stack } from "../project/open";

export function run(
  stack: Stack,
  _: unknown,
  verb: "power" | "prune" | "resume",
  ...args: readonly string[]
): Promise<number> {
  if (verb === "prune") return execute(scriptPath("lab/lab"), [verb]);
  const owner = labOwner(stack.name) ?? projectName();
  if (owner !== projectName())
    throw new Error(
      `the lab ${stack.name} belongs to the project ${owner}. Fix: run the command there`,
    );
  return execute(scriptPath("lab/lab"), [verb, stack.name, ...args.map(shortName)]);
}
