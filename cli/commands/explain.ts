import { unbundled } from "../../plan/bundles";
import { explain } from "../../plan/explain";
import type { Stack } from "../project/open";
import { readPlan } from "../project/plan-file";
import { planned } from "../project/room";
import { ROOT } from "../../components/util/paths";

/** Without the stack's state and secrets. */
export async function run(
  stack: Stack,
  options: { readonly plan?: string },
  name: string,
): Promise<void> {
  const plan =
    options.plan === undefined
      ? (await planned(ROOT, stack.name)).plan
      : await readPlan(options.plan);
  process.stdout.write(explain({ cloud: stack.cloud(), plan: unbundled(plan) }, name));
}
