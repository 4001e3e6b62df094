import { setTimeout } from "node:timers/promises";
import { resourcesOf, scanApi } from "../operations/drift/cloud";
import { isSettled, repairPlan, type RepairPlan } from "../operations/drift/plan";
import { withNetworks } from "../operations/drift/networks";
import { applyPlan, previewPlan } from "../operations/drift/repair";
import { exitCode, findings, NONE, type Scan, toJson, toText } from "../operations/drift/report";
import { type HostScan, scanHosts } from "../operations/drift/scan";
import { plannedSteps } from "../operations/drift/steps";
import { checkOnHost, HostError, needHostFiles } from "../../components/access/ssh";
import type { ResourceState } from "../../plan/plan";
import type { Stack } from "../project/open";
import { plural } from "../../components/util/text";
import { stretched } from "../../components/core/time";
import { confirm } from "../terminal";

/** Seconds that a host has for all of its steps. */
const HOST_SECONDS = 300;
/** Seconds after a repair in which services may still come to themselves. */
const SETTLE_SECONDS = 180;
const REPEAT_SECONDS = 5;

interface Options {
  readonly cloud: boolean;
  readonly json?: boolean;
  readonly repair?: boolean;
  readonly yes?: boolean;
}

/** Returns 0 if all is as it was applied, 1 if something is not, 2 if something could not be asked; after a repair, as it is then. */
export async function run(
  stack: Stack,
  { cloud, json, repair, yes }: Options,
  names: readonly string[],
): Promise<number> {
  if (names.length > 0 && !repair) throw new Error(`${names.join(" ")}: names are for --repair`);
  needHostFiles(stack.name);
  const state = stack.applied();
  const scan = await scanCloud(stack, cloud, state);
  const plan = repair && repairPlan(state, plannedSteps(state), findings(scan), names);
  if (!plan || plan.steps.length + plan.resources.length === 0) return show(scan, json);
  await previewPlan(stack.name, state, plan);
  console.error(`${toText(scan)}\n\n${planText(plan)}`);
  if (!yes && !(await confirm("Repair?"))) return exitCode(scan);
  await applyPlan(stack.cloud(), plan);
  return show(await settledScan(stack, cloud), json);
}

function show(scan: Scan, json = false): number {
  console.log(json ? toJson(scan) : toText(scan));
  return exitCode(scan);
}

/** Hosts and API at the same time. */
async function scanCloud(
  stack: Stack,
  cloud: boolean,
  state: readonly ResourceState[],
): Promise<Scan> {
  const started = Date.now();
  const resources = cloud ? resourcesOf(state) : [];
  const known = new Map(stack.cloud().hosts.map((host) => [host.name, host]));
  const [scanned, api] = await Promise.all([
    scanHosts(
      plannedSteps(state),
      async (name, documents) => {
        const host = known.get(name);
        if (!host) throw new HostError(`${name} is not in the configuration any more`, null);
        return await checkOnHost(stack.name, host, documents, HOST_SECONDS);
      },
      progress,
    ),
    resources.length ? scanApi(stack.name, resources) : undefined,
  ]);
  if (api) progress(api);
  const hosts = await withNetworks(stack.cloud(), scanned);
  const seconds = (Date.now() - started) / 1000;
  return { stack: stack.name, hosts, seconds, ...(api ? { cloud: api } : {}) };
}

function progress({ host, steps, findings: found, error, seconds }: HostScan): void {
  const what = error ?? (found.length ? plural(found.length, "difference") : "no drift");
  console.error(`${host.padEnd(12)} ${plural(steps, "item")}: ${what} (${seconds.toFixed(1)} s)`);
}

/** Gives services that were just restarted time to become healthy. */
async function settledScan(stack: Stack, cloud: boolean): Promise<Scan> {
  const end = Date.now() + stretched(SETTLE_SECONDS) * 1000;
  for (;;) {
    const scan = await scanCloud(stack, cloud, stack.applied());
    if (exitCode(scan) === NONE || isSettled(findings(scan)) || Date.now() > end) return scan;
    await setTimeout(REPEAT_SECONDS * 1000);
  }
}

function planText({ steps, resources, left }: RepairPlan): string {
  const rows = [...steps, ...resources];
  const width = Math.max(...rows.map(({ name }) => name.length));
  return [
    `${rows.length} to repair, each after what it waits for:`,
    ...rows.map(({ name, why }) => `  ${name.padEnd(width)}  ${why}`),
    ...(left.length ? [`drifted, but not repaired now: ${left.join(", ")}`] : []),
  ].join("\n");
}
