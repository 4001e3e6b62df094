import test from "ava";
import { Clone } from "../commands/support/clone";

// A pull request that `up` would refuse is red, by the commands that a site's CI runs.

const RECEIVER = "{enabled: true, receivers: [{name: on-call, type: pagerduty}]}";

test("the report and config check refuse what up refuses, and accept a consent", async (t) => {
  const [base, change] = [new Clone(t), new Clone(t)];
  const report = `./cloud preview --report --base ${base.folder}`;
  const shorter = `${base.read()}  openstack-ha:housekeeping: {keepDeletedDays: 9}\n`;

  change.write(`${shorter}  openstack-ha:region: Two\n  openstack-ha:monitoring: ${RECEIVER}\n`);
  const refused = await change.attempt(report);
  t.is(refused.status, 1, refused.said);
  t.regex(refused.stdout, /^## `dev`: `up` refuses this change/);
  for (const reason of [/region: it can't/, /keepDeletedDays to 9"/, /alert-on-call: is missing/])
    t.regex(refused.stdout, reason);
  const checked = await change.attempt("./cloud config check");
  t.like(checked, { status: 1, stdout: "" });
  t.regex(checked.said, /alert-on-call: is missing/);

  change.write(`${shorter}  openstack-ha:consent: [set housekeeping.keepDeletedDays to 9]\n`);
  t.notRegex((await change.run(report)).stdout, /refuses/);
});
