import test from "ava";
import { longestGap, printed, seconds } from "../support/lab";
import {
  amphoraeOf,
  answers,
  balancer,
  eligibleOf,
  owner,
  remove,
  underRequests,
} from "./support/amphora";
import { site } from "./support/lab";

// up replaces a running pair of amphorae.

test.serial("a new image and a new key reach both amphorae, as the report says", async (t) => {
  const web = await balancer();
  const before = await amphoraeOf(web.id);
  const { octavia, secretVersions } = site.lab.cloud;
  site.change({
    "octavia.imageVersion": octavia.imageVersion + 1,
    "secretVersions.amphora-heartbeat": (secretVersions["amphora-heartbeat"] ?? 1) + 1,
  });
  t.regex(await printed("preview --report"), /each load balancer with amphorae/);
  const began = Date.now();
  const samples = await underRequests(web, async () => {
    t.is(await site.up(), 0);
  });
  t.log(
    `up took ${seconds(Date.now() - began)} s, no answer for ${seconds(longestGap(samples, began))} s`,
  );
  const after = await amphoraeOf(web.id);
  t.is(new Set(after.map(({ host }) => host)).size, 2);
  t.deepEqual(await eligibleOf(web.id), after);
  t.false(after.some(({ image_id }) => image_id === before[0]!.image_id));
  t.deepEqual(await answers(web, "/api/"), ["my-b"]);
  t.is(await site.cloud("drift"), 0);
});

test.serial("its owner deletes it", async (t) => {
  await t.notThrowsAsync(remove(await owner(), (await balancer()).id));
});
