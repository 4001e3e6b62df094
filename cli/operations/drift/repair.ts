import { BLINDED, nameOf, type Plan, type ResourceState } from "../../../plan/plan";
import { obsoleteIn, previewed, targeting } from "./cloud";
import type { Repair, RepairPlan } from "./plan";
import { applyOnHost } from "../../../components/access/ssh";
import type { Cloud, HostConfig } from "../../../components/config";
import type { StepDocument } from "../../../components/core/document";
import { plural } from "../../../components/util/text";
import { batchSize, inBatches } from "../../../components/procedures/batch-plan";
import { PARALLEL, runPulumi } from "../../../components/core/pulumi";
import { SKIPPABLE, skipping } from "../../../components/guards/skip";
import { CLOUD, withinCloud } from "../../../components/core/state";

/**
 * Running steps again through the engine. A step has nothing to delete, so to replace one is to run it: what it is made of
 * stays the same, and so does all that depends on it. The engine would run all steps of a bundle, so those are sent by SSH.
 */

/**
 * What the engine would do, before anybody is asked.
 * @throws Error if it is more than the plan, or something else than was applied last.
 */
export async function previewPlan(
  stack: string,
  state: readonly ResourceState[],
  plan: RepairPlan,
  preview = (flags: readonly string[]): Promise<Plan> => previewed(["--stack", stack, ...flags]),
): Promise<void> {
  if (plan.resources.length) await preview(targeting("--target", plan.resources)).catch(explain);
  const steps = plan.steps.filter(({ bundled }) => !bundled);
  if (!steps.length) return;
  const previewedPlan = await preview(replacing(steps)).catch(explain);
  const problem = previewProblem(previewedPlan, state, plan);
  if (problem !== undefined) throw new Error(problem);
}

function explain(error: unknown): never {
  const [obsolete] = obsoleteIn(error);
  throw obsolete ? new Error(wouldAlso("delete", obsolete)) : error;
}

function wouldAlso(op: string, urn: string): string {
  return `the repair would also ${op} ${nameOf(urn)}. Fix: run \`./cloud up\` first`;
}

/** Why a repair would do something else than it says. */
export function previewProblem(
  { steps }: Plan,
  state: readonly ResourceState[],
  plan: RepairPlan,
): string | undefined {
  const wanted = new Set(plan.steps.map(({ urn }) => withinCloud(urn)));
  const applied = new Map(state.map((each) => [withinCloud(each.urn), each]));
  for (const { op, urn, newState } of steps) {
    if (op === "same" || newState?.type === CLOUD) continue;
    if (!wanted.has(withinCloud(urn))) return wouldAlso(op, urn);
    const planned = newState?.inputs?.stdin;
    if (planned === undefined || planned === BLINDED) continue;
    if (planned !== applied.get(withinCloud(urn))?.inputs?.stdin) {
      return (
        `${nameOf(urn)} has changes that \`up\` has not applied yet. ` +
        "Fix: run `./cloud preview`, then `./cloud up`"
      );
    }
  }
  return undefined;
}

/** Run the steps; then, with an API that works again, put right what is in it. */
export async function applyPlan(cloud: Cloud, { steps, resources }: RepairPlan): Promise<void> {
  const { stack } = cloud;
  const own = steps.filter(({ bundled }) => !bundled);
  if (own.length) await up(stack, ["--parallel", String(PARALLEL), ...replacing(own)]);
  await send(
    cloud,
    steps.flatMap(({ bundled }) => bundled ?? []),
  );
  if (resources.length) await up(stack, ["--refresh", ...targeting("--target", resources)]);
}

/** In batches, like any change. */
async function send(cloud: Cloud, documents: readonly StepDocument[]): Promise<void> {
  const of = ({ name }: HostConfig): StepDocument[] =>
    documents.filter(({ step }) => step.host === name);
  const hosts = cloud.hosts.filter((host) => of(host).length > 0);
  for (const batch of inBatches(hosts, batchSize(cloud))) {
    const sent = batch.map(async (host) => {
      const seconds = of(host).reduce((sum, { step }) => sum + step.timeout!, 60);
      await applyOnHost(cloud.stack, host, of(host), seconds);
      console.error(`${host.name}: ran ${plural(of(host).length, "step")} again`);
    });
    await Promise.all(sent);
  }
}

/** The person sees pulumi's own output. Standard output is for what was found, also as JSON. */
async function up(stack: string, args: readonly string[]): Promise<void> {
  const options = ["--yes", "--skip-preview", "--suppress-outputs"];
  const { status } = await runPulumi(["up", ...options, "--stack", stack, ...args], {
    // A repair brings back what was applied, on hosts that may be unhealthy. A scan follows it.
    env: skipping(...SKIPPABLE),
    onOutput: (data) => process.stderr.write(data),
  });
  if (status !== 0) throw new Error("pulumi failed: see the error above");
}

function replacing(steps: readonly Repair[]): string[] {
  return targeting("--target-replace", steps);
}
