import test from "ava";
import type { Cloud } from "../../components/config";
import { CLOUD } from "../../components/core/state";
import { seedFingerprints, seedRefusals } from "../../components/guards/seed";

test("each step of a rotation may follow the last, and no other seed", (t) => {
  const step = (generation: number, seed: string, nextSeed?: string, rotation?: string) =>
    [{ stack: "dev", security: { generation, rotation } } as Cloud, { seed, nextSeed }] as const;
  type Step = ReturnType<typeof step>;
  const follows = (last: Step, next: Step): boolean => {
    const outputs = { seedFingerprints: seedFingerprints(...last) };
    const state = { resources: [{ urn: "cloud", type: CLOUD, outputs }], pending: [] };
    return seedRefusals(...next, state).length === 0;
  };
  const steps = [
    step(1, "a"),
    step(1, "a", "b", "offered"),
    step(1, "a", "b", "used"),
    step(2, "b", "b"),
    step(2, "b"),
  ];
  for (const [i, each] of steps.entries()) t.true(follows(steps[i - 1] ?? each, each), `step ${i}`);
  t.false(follows(steps[0]!, step(1, "c")));
  t.false(follows(steps[0]!, step(2, "c")));
  t.false(follows(steps[1]!, step(1, "a", "c", "used")));
  t.false(follows(steps[2]!, step(2, "a")));
  t.false(follows(steps[4]!, steps[0]!));
});
