import { scriptPath } from "../../components/util/paths";
import { execute } from "../../components/util/process";
import { labOwner } from "../../components/hosts/lab-owner";
import { projectName } from "../project/name";
import { shortName } from "../../components/config/hosts";

export function run(
  stack: string,
  _: unknown,
  verb: "power" | "prune" | "resume",
  ...args: readonly string[]
): Promise<number> {
  if (verb === "prune") return execute(scriptPath("lab/lab"), [verb]);
  const owner = labOwner(stack) ?? projectName();
  if (owner !== projectName())
    throw new Error(`the lab ${stack} belongs to the project ${owner}. Fix: run the command there`);
  return execute(scriptPath("lab/lab"), [verb, stack, ...args.map(shortName)]);
}
