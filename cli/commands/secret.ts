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
import type { Stack } from "../project/open";
import { recoverLostSeed, recoverSeed } from "../project/recovery";
import { editableStack } from "../project/stack";
import { noCloud } from "../project/state";
import { confirm } from "../terminal";
import { run as up } from "./up";

export async function run(
  stack: Stack,
  { yes }: { readonly yes?: boolean },
  verb: "recover" | "rotate",
): Promise<number> {
  await unlock(stack.name);
  const state = stack.findState();
  if (!state || !hasCloud(state)) throw noCloud(stack.name);
  if (verb === "rotate") return rotate(stack, state, yes);
  console.log(recoverSeed(stack.name));
  return 0;
}

/** Three updates. The stack file says which one is due, so the same command goes on after an interruption. */
async function rotate(stack: Stack, state: State, yes?: boolean): Promise<number> {
  editableStack(stack.name, "security");
  await recoverLostSeed(stack.name, true);
  const agrees = async (question: string): Promise<boolean> => yes === true || confirm(question);
  const step = (): Cloud["security"]["rotation"] => stack.cloud().security.rotation;
  const apply = async (): Promise<void> => {
    console.log(`\nNew seed: ${ROTATION_STEPS[step() ?? "done"]}.`);
    await up(stack, { skipFirstServer: true, yes: true }, ["--skip-preview"]);
  };
  const isResumed =
    deployedSecurity(state)?.rotation === "offered" && new Journal(state).lastFinished;

  if (!step() && stack.checkedSecrets(state).nextSeed === undefined) {
    await checkRotation(stack.cloud());
    console.log(warningOf(stack.cloud()));
    if (!(await agrees(`Replace all secrets of ${stack.name}?`))) return COULD_NOT_RUN;
    addNextSeed(stack.cloud());
  }
  // In the last step, both are the new one.
  const { nextSeed, seed } = stack.secrets();
  if (!step() && nextSeed !== seed) stack.writeOption(["security", "rotation"], "offered");
  if (step() === "offered") {
    await apply();
    const keys = keysForOthers(stack.cloud());
    for (const line of keys) console.log(line);
    // With --yes, the operator can have added the keys only if an earlier run printed them.
    if (keys.length > 0 && !(yes ? isResumed : await agrees("Have you added these keys?"))) {
      console.log("Then run this command again.");
      return COULD_NOT_RUN;
    }
    stack.writeOption(["security", "rotation"], "used");
  }
  if (step() === "used") {
    // A step of another service can fail when Ceph has its new key already.
    await apply().catch((error: unknown) => {
      console.error(
        "warning: running servers may have Ceph's old key. Fix: finish this command soon",
      );
      throw error;
    });
    await moveStaleServers(stack.cloud(), console.log);
    promoteSeed(stack.cloud());
  }
  await apply();
  forgetNextSeed(stack);
  const cloud = stack.cloud();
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
