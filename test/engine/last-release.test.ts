import test from "ava";
import { preview } from "./released/judge";
import { differences, fixedSteps, LAST_RELEASE, withoutHosts } from "./released/last";
import { readRecording } from "./released/site";

// One preview by the real engine, in a site that has installed this code. released.test.ts has the other recorded states.

test(`the lab that init of ${LAST_RELEASE} wrote keeps its URNs, and only fixed steps change`, async (t) => {
  const found = differences(await preview(readRecording(`${LAST_RELEASE}-init`)));
  t.deepEqual(withoutHosts(found), fixedSteps("init"));
});
