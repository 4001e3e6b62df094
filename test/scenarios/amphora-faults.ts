import test from "ava";
import { hostOf } from "../sites/support/site";
import { moveTo } from "../support/kept";
import { longestGap, printed, seconds, sleep } from "../support/lab";
import {
  activeOf,
  amphoraeOf,
  ask,
  balancer,
  BUILD_SECONDS,
  eligibleOf,
  settled,
  stateOf,
  underRequests,
} from "./support/amphora";
import { onControllers, site, sql, until, untilRecovered } from "./support/lab";

// A pair of amphorae outlives a pause of its network, and a power cut.

const ids = async (id: string): Promise<string[]> => (await amphoraeOf(id)).map((each) => each.id);

test.serial("a pause of their network replaces no amphora, and status reports it", async (t) => {
  const web = await balancer();
  const before = await ids(web.id);
  const resume = (): Promise<unknown> => onControllers("nft destroy table inet pause");
  t.teardown(resume);
  await onControllers(
    "nft --file -",
    'table inet pause { chain in { type filter hook input priority raw; iifname "o-hm0" drop; }; }',
  );
  await sleep((60 * site.lab.cloud.timeFactor + 75) * 1000);
  t.regex(await printed("status --wait 120"), new RegExp(`${web.id} has 0 of 2 amphorae`));
  await resume();
  await sleep(60_000);
  t.deepEqual([await stateOf(web.id), await ids(web.id)], ["ACTIVE", before]);
  t.true((await ask(web, "/")).ok);
});

test.serial(
  "the active amphora's host loses power: the other goes on, and a new one comes",
  async (t) => {
    const [web, api] = [await balancer(), await site.admin()];
    const active = await activeOf(web.id);
    const standby = (await amphoraeOf(web.id)).find(({ id }) => id !== active.id)!;
    for (const each of web.servers)
      if ((await hostOf(api, each)) === active.host) await moveTo(site, each, standby.host);
    let [cut, end] = [0, 0];
    const samples = await underRequests(web, async () => {
      await sleep(10_000);
      cut = Date.now();
      await printed(`lab power off ${active.host}`);
      await sleep(45_000 * site.lab.cloud.timeFactor);
      end = Date.now();
    });
    t.log(`no answer for ${seconds(longestGap(samples, cut, end))} s`);
    t.log(`before the cut, for ${seconds(longestGap(samples, cut - 9000, cut))} s`);
    t.true(samples.at(-1)!.ok);
    await untilRecovered();
    await until(
      "a new amphora",
      async () => !(await ids(web.id)).includes(active.id),
      BUILD_SECONDS,
    );
    t.is(await settled(web.id), "ACTIVE");
    t.log(`a pair again after ${seconds(Date.now() - cut)} s`);
    const [kept, added, ...more] = await amphoraeOf(web.id);
    t.deepEqual([kept, more], [standby, []]);
    t.not(added!.host, standby.host);
    t.deepEqual(await eligibleOf(web.id), [kept, added]);
    t.is(
      await sql(
        `SELECT COUNT(*) FROM nova.migrations WHERE instance_uuid = '${active.compute_id}'`,
      ),
      "0",
    );
  },
);
