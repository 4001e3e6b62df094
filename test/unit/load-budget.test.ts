import test from "ava";
import { type Answer, type Api, NO_FAILURE, overBudget } from "../support/load";

/** A request every 5 s. `x` is one that failed. */
const answers = (api: Api, results: string): Answer[] =>
  Array.from(results, (each, i) => ({ api, sent: 5000 * i, ...(each === "x" && { failure: "" }) }));

test("one failed request exceeds a budget that doesn't name its API", (t) => {
  t.deepEqual(overBudget(answers("image", "...."), 20_000, NO_FAILURE, 1), []);
  t.deepEqual(overBudget(answers("image", ".x.."), 20_000, { compute: 60 }, 1), [
    "image: expected no failed request, got 1 of 4",
  ]);
});

test("an outage lasts until that API's next good request, or until the load ends", (t) => {
  const all = [...answers("compute", "x.xxx."), ...answers("image", "......")];
  t.deepEqual(overBudget(all, 30_000, { compute: 15 }, 1), []);
  t.deepEqual(overBudget(all, 30_000, { compute: 14 }, 1), [
    "compute: expected an outage of at most 14 s, got 15 s",
  ]);
  t.deepEqual(overBudget(answers("compute", ".xx"), 25_000, { compute: 15 }, 1), [
    "compute: expected an outage of at most 15 s, got 20 s",
  ]);
});

test("timeFactor stretches an outage, and allows no failure where none is promised", (t) => {
  t.deepEqual(overBudget(answers("compute", "xxx."), 20_000, { compute: 5 }, 3), []);
  t.is(overBudget(answers("compute", "x."), 10_000, NO_FAILURE, 3).length, 1);
});
