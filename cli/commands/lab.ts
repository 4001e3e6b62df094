import { scriptPath } from "../../components/util/paths";
import { execute } from "../../components/util/process";
import { labOwner } from "../../components/hosts/lab-owner";
import { projectName } from "../project/name";
import { chooseAmong } from "../../components/config/errors";
import { shortName } from "../../components/config/hosts";
import type { Stack } from "../project/open";

export function run(
  stack: Stack,
  _: unknown,
  verb: "link" | "power" | "prune" | "resume" | "room",
  ...given: readonly (string | readonly string[])[]
): Promise<number> {
  if (verb === "prune") return execute(scriptPath("lab/lab"), [verb]);
  const owner = labOwner(stack.name) ?? projectName();
  if (owner !== projectName())
    throw new Error(
      `the lab ${stack.name} belongs to the project ${owner}. Fix: run the command there`,
    );
  return execute(scriptPath("lab/lab"), [
    verb,
    stack.name,
    ...argumentsOf(stack, verb, given.flat()),
  ]);
}

/** The lab's scripts know hosts, and no failure domains. */
function argumentsOf(stack: Stack, verb: string, args: readonly string[]): string[] {
  if (verb !== "link" && verb !== "room") return args.map(shortName);
  const [state, ...domains] = args.map((each) => each.toLowerCase());
  const all = Map.groupBy(stack.cloud().hosts, ({ failureDomain }) => failureDomain);
  const hosts = [...new Set(domains)].map((domain) => {
    const found = all.get(domain)?.map(({ name }) => name);
    if (found) return found;
    throw new Error(
      `there is no failure domain ${domain}. Fix: ${chooseAmong(domain, [...all.keys()])}`,
    );
  });
  if (verb === "room") return [state!, ...hosts.flat()];
  if (state === "on") return [state];
  if (hosts.length === 1 || hosts.length === 2) return [state!, ...hosts.map(String)];
  throw new Error(
    `expected one or two failure domains, got ${hosts.length}. Fix: ./cloud lab link off ${[...all.keys()].slice(0, 2).join(" ")}`,
  );
}
