import type { Cloud } from "../../components/config";
import { Journal } from "../../components/core/journal";
import type { State } from "../../components/core/state";
import { deployedSecurity } from "../../components/guards/security";
import { hasCloud } from "../../components/guards/seed";
import { ROTATION_STEPS } from "../../components/core/tls-stages";
import {
  checkRotation,
  keysForOthers,
  leftToOperator,
  warningOf,
} from "../operations/rotation/advice";
import { addNextSeed, forgetNextSeed, promoteSeed } from "../operations/rotation/seeds";
import { moveStaleServers, staleServers } from "../operations/rotation/servers";
import { COULD_NOT_RUN, FOUND_PROBLEM } from "../outcome";
import { unlock } from "../project/backend";
import { recoverLostSeed, recoverSeed } from "../project/recovery";
import { editableStack, stackCloud } from "../project/stack";
import { writeOption } from "../project/stack-edit";
import { checkedSecrets, findState, noCloud, stackSecrets } from "../project/state";
import { confirm } from "../terminal";
import { run as up } from "./up";

export async function run(
  stack: string,
  { yes }: { readonly yes?: boolean },
  verb: "recover" | "rotate",
): Promise<number> {
  await unlock(stack);
  const state = findState(stack);
  if (!state || !hasCloud(state)) throw noCloud(stack);
  if (verb === "rotate") return rotate(stack, state, yes);
  console.log(recoverSeed(stack));
  return 0;
}

/** Three updates. The stack file says which one is due, so the same command goes on after an interruption. */
async function rotate(stack: string, state: State, yes?: boolean): Promise<number> {
  editableStack(stack, "security");
  await recoverLostSeed(stack, true);
  const agrees = async (question: string): Promise<boolean> => yes === true || confirm(question);
  const step = (): Cloud["security"]["rotation"] => stackCloud(stack).security.rotation;
  const apply = async (): Promise<void> => {
    console.log(`\nNew seed: ${ROTATION_STEPS[step() ?? "done"]}.`);
    await up(stack, { skipFirstServer: true, yes: true }, ["--skip-preview"]);
  };
  const isResumed =
    deployedSecurity(state)?.rotation === "offered" && new Journal(state).lastFinished;

  if (!step() && checkedSecrets(stack, state).nextSeed === undefined) {
    await checkRotation(stackCloud(stack));
    console.log(warningOf(stackCloud(stack)));
    if (!(await agrees(`Replace all secrets of ${stack}?`))) return COULD_NOT_RUN;
    addNextSeed(stackCloud(stack));
  }
  // In the last step, both are the new one.
  const { nextSeed, seed } = stackSecrets(stack);
  if (!step() && nextSeed !== seed) writeOption(stack, ["security", "rotation"], "offered");
  if (step() === "offered") {
    await apply();
    const keys = keysForOthers(stackCloud(stack));
    for (const line of keys) console.log(line);
    // With --yes, the operator can have added the keys only if an earlier run printed them.
    if (keys.length > 0 && !(yes ? isResumed : await agrees("Have you added these keys?"))) {
      console.log("Then run this command again.");
      return COULD_NOT_RUN;
    }
    writeOption(stack, ["security", "rotation"], "used");
  }
  if (step() === "used") {
    // A step of another service can fail when Ceph has its new key already.
    await apply().catch((error: unknown) => {
      console.error(
        "warning: running servers may have Ceph's old key. Fix: finish this command soon",
      );
      throw error;
    });
    await moveStaleServers(stackCloud(stack), console.log);
    promoteSeed(stackCloud(stack));
  }
  await apply();
  forgetNextSeed(stack);
  const cloud = stackCloud(stack);
  const stale = (await staleServers(cloud)).map(
    ({ id }) => `Server ${id} still has Ceph's old key: openstack server reboot --hard ${id}`,
  );
  console.log(
    [
      "\nThe cloud has its new seed. Commit the stack file.",
      ...stale,
      ...leftToOperator(cloud),
    ].join("\n"),
  );
  return stale.length > 0 ? FOUND_PROBLEM : 0;
}
