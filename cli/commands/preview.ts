import { writeReport } from "../operations/report";
import { plural } from "../../components/util/text";
import { FOUND_PROBLEM } from "../outcome";
import type { Stack } from "../project/open";
import { announce } from "../terminal";
import { operate } from "../project/engine";
import { changeLines, Progress } from "../progress";
import { recoverLostSeed } from "../project/recovery";
import { skipping } from "../../components/guards/skip";
import { checkCertificate } from "../project/state";

interface Options {
  readonly diff?: boolean;
  readonly skipPolicies?: boolean;
  readonly report?: boolean;
  readonly base?: string;
  readonly plan?: string;
  readonly limit?: number;
  readonly output?: string;
}

export async function run(
  stack: Stack,
  options: Options,
  flags: readonly string[] = [],
): Promise<number> {
  const { diff = false, skipPolicies, report, ...reported } = options;
  if (report || Object.keys(reported).length > 0) {
    if (flags.length > 0)
      throw new Error(
        "a report takes no flags for pulumi. Fix: leave them out, or save a plan for --plan",
      );
    if (reported.base === undefined && reported.plan === undefined) await open(stack);
    return (await writeReport(stack, reported)) ? FOUND_PROBLEM : 0;
  }
  const cloud = stack.cloud();
  await open(stack);
  checkCertificate(cloud);
  announce(cloud);
  const hosts = cloud.hosts.map((host) => host.name);
  const progress = new Progress(
    stack.name,
    "preview",
    hosts,
    flags.length > 0 ? process.stderr : process.stdout,
  );
  const stdout = await operate(
    progress,
    ["preview", ...(diff ? ["--diff"] : []), ...flags],
    skipping(skipPolicies && "policies"),
  );
  // Pulumi's flags may ask for another format, such as JSON.
  if (flags.length > 0) {
    process.stdout.write(stdout);
    return 0;
  }
  console.log(diff ? stdout : changeLines(progress.changes, hosts).join("\n"));
  console.log(plural(progress.changes.size, "change"));
  return 0;
}

async function open(stack: Stack): Promise<void> {
  await recoverLostSeed(stack.name, false);
  await stack.lastUpdate();
}
