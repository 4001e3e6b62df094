import { explain } from "../../plan/explain";
import { planned } from "../project/room";
import { stackCloud } from "../project/stack";
import { ROOT } from "../../components/core/paths";

/** Without the stack's state and secrets. */
export async function run(stack: string, _: unknown, name: string): Promise<void> {
  const { plan } = await planned(ROOT, stack);
  process.stdout.write(explain({ cloud: stackCloud(stack), plan }, name));
}
