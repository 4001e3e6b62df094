import test from "ava";
import { preview } from "./released/judge";
import { differences, LAST_RELEASE } from "./released/last";
import { readRecording } from "./released/site";

// One preview by the real engine, in a site that has installed this code. released.test.ts has the other recorded states.

test(`the lab that init of ${LAST_RELEASE} wrote keeps its URNs, and no daemon restarts`, async (t) => {
  t.deepEqual(differences(await preview(readRecording(`${LAST_RELEASE}-init`))), []);
});
