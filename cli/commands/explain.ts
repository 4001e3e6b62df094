import { unbundled } from "../../plan/bundles";
import { explain } from "../../plan/explain";
import { readPlan } from "../project/plan-file";
import { planned } from "../project/room";
import { stackCloud } from "../project/stack";
import { ROOT } from "../../components/util/paths";

/** Without the stack's state and secrets. */
export async function run(
  stack: string,
  options: { readonly plan?: string },
  name: string,
): Promise<void> {
  const plan =
    options.plan === undefined ? (await planned(ROOT, stack)).plan : await readPlan(options.plan);
  process.stdout.write(explain({ cloud: stackCloud(stack), plan: unbundled(plan) }, name));
}
