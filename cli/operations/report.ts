import * as fs from "node:fs";
import * as path from "node:path";
import { type Cloud, configurationOf } from "../../components/config";
import { isRefusal } from "../../components/guards/messages";
import { judged, rulesOf, violations } from "../../components/guards/rules";
import { BUILT_IN } from "../../components/services";
import { unbundled } from "../../plan/bundles";
import { documentOf, failure, parsePlan, type Plan } from "../../plan/plan";
import { compare } from "../../plan/report/compare";
import { isRefused, LEAST_LIMIT, report, type ReportOptions } from "../../plan/report/markdown";
import type { Stack } from "../project/open";
import { readPlan } from "../project/plan-file";
import { planned, withoutFolders } from "../project/room";
import { newCloudRefusals, refusalsSince, secretRefusals } from "./verdict";
import { ROOT } from "../../components/util/paths";
import { runPulumi } from "../../components/core/pulumi";
import { skipping } from "../../components/guards/skip";
import { withConfiguration } from "../../plan/report/options";

/**
 * `./cloud preview --report`: what a change does, as Markdown for the comment of a pull request. With a base, it needs no state, secret
 * or host.
 * @returns Whether `up` refuses the change.
 */
export async function writeReport(stack: Stack, options: Options): Promise<boolean> {
  const { limit, output } = options;
  try {
    if (limit !== undefined && limit < LEAST_LIMIT)
      throw new Error(`--limit: expected at least ${LEAST_LIMIT} bytes, got ${limit}`);
    const { plan, ...rest } = await planOf(stack, options);
    const text = report(plan, { stack: stack.name, limit, ...rest });
    if (output === undefined) process.stdout.write(text);
    else fs.writeFileSync(output, text);
    return isRefused(plan, rest);
  } catch (error) {
    // For the comment, or a former report would stay there.
    const { message } = error as Error;
    const verdict = isRefusal(message) ? "`up` refuses this change" : "the preview failed";
    const reason = message.replaceAll(/^/gm, "    ");
    if (output) fs.writeFileSync(output, `## \`${stack.name}\`: ${verdict}\n\n${reason}\n`);
    throw error;
  }
}

interface Options {
  readonly base?: string;
  readonly plan?: string;
  readonly limit?: number;
  readonly output?: string;
}

type Planned = Pick<ReportOptions, "catalogue" | "cloud" | "notes" | "refusals" | "violations"> & {
  readonly plan: Plan;
};

async function planOf(stack: Stack, options: Options): Promise<Planned> {
  const { notes, plan, refusals } = await chosenPlan(stack, options);
  // The rules need the stack's file too.
  if (plan.steps.some(({ urn }) => !urn.startsWith(`urn:pulumi:${stack.name}::`)))
    return {
      plan,
      catalogue: BUILT_IN,
      notes: [
        "The policies were not checked: the plan is of another stack. Name it with `--stack`.",
      ],
    };
  const cloud = stack.cloud();
  const documents = unbundled(plan).steps.flatMap(({ newState }) => documentOf(newState) ?? []);
  return {
    plan: options.base ? plan : withConfiguration(plan, configurationOf(cloud)),
    catalogue: cloud.catalogue,
    cloud,
    notes,
    refusals: [...secretRefusals(cloud), ...(refusals?.(cloud) ?? [])],
    violations: violations(judged(cloud, documents), rulesOf(cloud)),
  };
}

async function chosenPlan(
  stack: Stack,
  { base, plan }: Options,
): Promise<{ plan: Plan; notes: string[]; refusals?: (cloud: Cloud) => string[] }> {
  if (plan === undefined) return base === undefined ? sinceLastUp(stack) : between(stack, base);
  if (base !== undefined)
    throw new Error("expected --plan or --base, got both. Fix: leave one out");
  return { plan: await readPlan(plan), notes: [] };
}

async function sinceLastUp(stack: Stack) {
  // The report lists broken rules itself.
  const command = ["preview", "--stack", stack.name, "--json", "--show-sames"];
  const outcome = await runPulumi(command, { env: skipping("policies") });
  if (outcome.status !== 0) throw new Error(withoutFolders(failure(outcome), ROOT));
  return {
    plan: parsePlan(outcome.stdout),
    notes: ["Compared with the stack's state: what was last applied."],
  };
}

export async function between(stack: Stack, base: string) {
  needCheckout(base);
  const after = await planned(ROOT, stack.name);
  if (!fs.existsSync(path.join(base, `Pulumi.${stack.name}.yaml`)))
    return {
      plan: after.plan,
      notes: ["The base has no such stack: all of it is new."],
      refusals: newCloudRefusals,
    };
  const before = await planned(base, stack.name);
  return {
    plan: compare(before, after),
    refusals: (cloud: Cloud): string[] => refusalsSince(before, cloud, after),
    notes: [
      "Compared with a cloud deployed from the base of this change. The seed, passphrase and state of the real one were not used.",
      "Merging applies nothing: somebody has to run `./cloud up`.",
    ],
  };
}

/** With a mistyped base, the whole stack would look new. */
function needCheckout(base: string): void {
  if (!fs.existsSync(path.join(base, "Pulumi.yaml")))
    throw new Error(
      `--base ${base}: expected another checkout of this repository, got no Pulumi.yaml there. Fix: git worktree add ${base} main`,
    );
  if (!fs.existsSync(path.join(base, "node_modules")))
    throw new Error(`--base ${base}: its packages are not installed. Fix: run \`npm ci\` there`);
}
