import test from "ava";
import { LAST_RELEASE, onlyFixedSteps } from "./released/last";

// One preview by the real engine, in a site that has installed this code. released.test.ts has the other recorded states.

test(
  `the lab that init of ${LAST_RELEASE} wrote keeps its URNs, and only fixed steps change`,
  onlyFixedSteps,
  "init",
);
