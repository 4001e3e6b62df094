import { checkHosts } from "../../components/guards/host-life";
import { writeReport } from "../operations/report";
import { plural } from "../../components/core/text";
import { validCloud } from "../../components/guards/certificate";
import { announce } from "../terminal";
import { openStack, operate, POLICIES } from "../project/engine";
import { changeLines, Progress } from "../progress";

interface Options {
  readonly diff?: boolean;
  readonly skipPolicies?: boolean;
  readonly report?: boolean;
  readonly base?: string;
  readonly limit?: number;
  readonly output?: string;
}

export async function run(name: string, options: Options): Promise<number> {
  const { diff = false, skipPolicies, report, ...reported } = options;
  if (report || Object.keys(reported).length > 0) {
    await writeReport(name, reported);
    return 0;
  }
  const { known, stack } = await openStack(name);
  const cloud = validCloud(name);
  announce(cloud);
  for (const line of (await checkHosts(cloud, known, false)).lines) console.log(`  ${line}`);
  const hosts = cloud.hosts.map((host) => host.name);
  const progress = new Progress(name, "preview", hosts);
  const policyPacks = skipPolicies ? [] : POLICIES;
  const { stdout } = await operate(progress, (engine) =>
    stack.preview({ ...engine, diff, policyPacks }),
  );
  console.log(diff ? stdout : changeLines(progress.changes, hosts).join("\n"));
  console.log(plural(progress.changes.size, "change"));
  return 0;
}
