import test from "ava";
import { planned } from "../../cli/project/room";
import { compare } from "../../plan/report/compare";
import { needPulumi, REPOSITORY } from "./support/engine";

// A pull request's report depends on what the engine writes into a plan. The suite commands, which CI leaves out, tests its text.

test("a name that a provider chooses at random is no change between two checkouts", async (t) => {
  needPulumi();
  const [before, after] = await Promise.all([1, 2].map(() => planned(REPOSITORY, "laptop")));
  t.deepEqual(
    compare(before!, after!).steps.filter(({ op }) => op !== "same"),
    [],
  );
  t.notDeepEqual(before!.inputs, after!.inputs, "the stack has such a name");
});
