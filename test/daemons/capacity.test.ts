import test from "ava";
import { RELEASES } from "../../components/config/release";
import { type Scheduler, withScheduler } from "./support/scheduler";

// The service capacity and its patch, against a release's own scheduler, Placement and schemas.

interface Filled {
  readonly had: number;
  readonly named: readonly string[];
  readonly down: readonly string[];
  readonly reasons: readonly string[];
  readonly why: readonly string[];
}

let current: Scheduler | undefined;

test.after.always(() => current?.image.close());

for (const release of RELEASES) {
  test.serial(
    `${release}: on random clouds, it allows the same hosts as Nova's scheduler`,
    async (t) => {
      current?.image.close();
      current = undefined;
      current = await withScheduler(release);
      for (const seed of [1, 2, 3]) {
        const said = current.schedule("agree", seed, false) as Record<string, unknown>;
        t.deepEqual(said.differences, []);
        t.true(Number(said.placed) > 5 && Number(said.refused) > 5, JSON.stringify(said));
      }
    },
  );

  test.serial(`${release}: a cloud that refuses more servers still has room for a host's`, (t) => {
    for (const seed of [1, 2]) {
      const { down, had, named, reasons, why } = current!.schedule("fill", seed, true) as Filled;
      t.true(had > 2);
      t.deepEqual([named, down], [[], []]);
      t.regex(
        reasons.join(),
        /No valid host was found\. The cloud is full\. Its last room is kept/,
      );
      t.true(why.includes("capacity.spareHosts"));
    }
  });

  test.serial(
    `${release}: requests at the same time get what the report has promised, and only admin gets more`,
    (t) => {
      t.deepEqual(current!.schedule("race", 1, true), {
        promised: 8,
        placed: 8,
        left: 0,
        "a hint of chief": true,
        "a hint of user": false,
      });
      t.notRegex(current!.image.read("/tmp/capacity.log"), /not checked/);
    },
  );

  test.serial(`${release}: without a reserve, it names the servers that then stay down`, (t) => {
    current!.setSpareHosts(0);
    const { down, named, why } = current!.schedule("fill", 3, false) as Filled;
    t.true(named.length > 0);
    t.deepEqual(named, down);
    t.deepEqual(why, ["MEMORY_MB"]);
  });
}
