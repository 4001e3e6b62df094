import * as fs from "node:fs";
import { OpenStack } from "../../components/access/openstack";
import { needHostFiles } from "../../components/access/ssh";
import type { Cloud } from "../../components/config";
import { hasWitness } from "../../components/config/rooms";
import { hasCompute } from "../../components/core/catalogue";
import { cloudHealth } from "../../components/guards/health";
import { needHealth } from "../../components/procedures/reboot";
import { packageVersion } from "../../components/util/paths";
import { plural } from "../../components/util/text";
import { type Drill, PARTS, type Trial } from "../operations/drill/parts";
import { isGood, type Result, resultPage } from "../operations/drill/result";
import { FOUND_PROBLEM } from "../outcome";
import type { Stack } from "../project/open";
import { announce, ask, confirm } from "../terminal";

interface Options {
  readonly output?: string;
  readonly withTenants?: boolean;
  readonly yes?: boolean;
}

export async function run(
  stack: Stack,
  options: Options,
  words: readonly string[],
): Promise<number> {
  const named = words.flatMap((each) => each.toLowerCase().split(",")).filter(Boolean);
  const parts = Object.keys(PARTS);
  const other = named.find((each) => !parts.includes(each));
  if (other) throw new Error(`a drill has no part ${other}. Fix: choose from ${parts.join(", ")}`);
  const cloud = stack.cloud();
  announce(cloud);
  needHostFiles(stack.name);
  const outputs = stack.outputs();
  const drill = {
    cloud,
    login: () => OpenStack.admin(outputs),
    say: (text: string) => {
      console.log(`  ${text}`);
    },
  };
  const trials = parts
    .filter((each) => named.length === 0 || named.includes(each))
    .flatMap((each) => PARTS[each]!(cloud));
  if (trials.length === 0)
    throw new Error(
      `${named.join(" and ")}: expected a cloud in two rooms, got one without a witness. Fix: see docs/two-rooms.md`,
    );
  needHealth(cloud, "before a drill", await cloudHealth(cloud));
  if (trials.some(({ cutsPower }) => cutsPower) && !(await mayCutPower(cloud, drill, options)))
    return FOUND_PROBLEM;

  const began = new Date();
  const file = options.output ?? `drill-${stack.name}-${began.toISOString().slice(0, 10)}.md`;
  const results = trials.map(({ title }): Result => ({ title, outcome: "not run", detail: "" }));
  // After each trial, so that an interrupted drill leaves what it has found.
  const write = (): void => {
    fs.writeFileSync(file, resultPage(cloud, packageVersion(), began, results));
  };
  write();
  for (const [i, trial] of trials.entries()) {
    console.log(trial.title);
    const result = (results[i] = await attempt(trial, drill));
    drill.say(`${result.outcome}: ${result.detail}`);
    write();
    // Another power cut could take the majority.
    if (result.outcome === "failed" && trial.cutsPower) break;
  }
  console.log(`wrote ${file}`);
  return results.every(isGood) ? 0 : FOUND_PROBLEM;
}

async function mayCutPower(
  cloud: Cloud,
  { login }: Drill,
  { withTenants, yes }: Options,
): Promise<boolean> {
  const api = hasCompute(cloud) ? await login() : undefined;
  const all =
    (await api?.get<{ name: string; tenant_id: string }[]>(
      "compute",
      "/servers/detail?all_tenants=1",
      "servers",
    )) ?? [];
  // An interrupted drill leaves its own.
  const servers = all.filter(
    ({ name, tenant_id: project }) =>
      !(project === api!.projectId && name.startsWith("openstack-ha-drill-")),
  );
  if (servers.length > 0 && !withTenants) {
    const found = `the cloud has ${plural(servers.length, "server")} (VMs), and those ${hasWitness(cloud) ? "in either room" : "on a controller"} would lose power`;
    if (yes || !process.stdin.isTTY)
      throw new Error(`${found}. Fix: if their owners accept that, add --with-tenants`);
    return ask(`${found}. To go on, type ${cloud.stack}:`, new RegExp(`^${cloud.stack}$`));
  }
  return (
    yes ??
    confirm(
      `The drill cuts the power of each controller${hasWitness(cloud) ? " and room" : ""}, one at a time. Go on?`,
    )
  );
}

async function attempt(
  { missing, run: work, skipped, title }: Trial,
  drill: Drill,
): Promise<Result> {
  if (!work)
    return { title, outcome: missing ? "not set up" : "skipped", detail: missing ?? skipped! };
  try {
    return { title, outcome: "passed", detail: await work(drill) };
  } catch (error) {
    return { title, outcome: "failed", detail: (error as Error).message };
  }
}
