import { spawnSync } from "node:child_process";
import test from "ava";

// The order of a roll. The scenario amphora has a real one.

const NEVER = 1e6;

for (const [title, heardAfter, order, error] of [
  ["the standby goes first", [0, 0], ["standby", "active"], /^$/],
  ["it waits for heartbeats after a new key", [90, 30], ["standby", "active"], /^$/],
  ["one that stays silent goes first", [NEVER, 0], ["active", "standby"], /^$/],
  ["a silent pair is left alone", [NEVER, NEVER], [], /^expected heartbeats .* web, got none/],
  ["it waits for its owner's changes", [0, 0, 300], ["standby", "active"], /^$/],
  ["refusals end it", [0, 0, NEVER], ["standby"], /^expected Octavia to replace .* within 1200 s/],
] as const) {
  test(`a roll of amphorae: ${title}`, (t) => {
    const { stderr, stdout } = spawnSync(
      "python3",
      ["-B", "test/unit/support/roll_pair.py", ...heardAfter.map(String)],
      {
        encoding: "utf8",
        env: { ...process.env, PYTHONPATH: "components/openstack/octavia/amphora" },
      },
    );
    t.regex(stderr, error);
    t.deepEqual(stdout.match(/(?<=replacing the amphora )\w+/g) ?? [], [...order]);
  });
}
