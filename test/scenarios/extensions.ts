import * as fs from "node:fs";
import test from "ava";
import { printed } from "../support/lab";
import { Member } from "../support/member";
import { onControllers, site } from "./support/lab";

// The examples of docs/extend.md are added, used, changed, repaired and deleted.

const UNITS = "systemctl is-active lldpd mistral-api mistral-engine | xargs";

const WORKFLOW = `version: "2.0"
greet:
  output: {said: <% task(hello).result %>}
  tasks:
    hello: {action: std.echo output="Hello"}
`;

/** The status of a member's request. */
async function asMember(path: string, method = "GET"): Promise<number> {
  const { api } = await Member.create(site);
  const url = new URL(path, api.endpoint("workflowv2"));
  return (await fetch(url, { headers: { "x-auth-token": api.header }, method })).status;
}

test.serial("a step and a service deploy, and status checks them", async (t) => {
  fs.cpSync("node_modules/openstack-ha/examples/extension", "site", { recursive: true });
  const guide = fs.readFileSync("node_modules/openstack-ha/docs/extend.md", "utf8");
  fs.writeFileSync("site/neighbours.ts", /```ts\n([^]*?)```/.exec(guide)![1]!);
  await printed("config set extensions site/audit.ts,site/mistral.ts,site/neighbours.ts");
  t.is(await site.up(), 0);
  t.deepEqual(new Set(await onControllers(UNITS)), new Set(["active active active"]));
  t.regex(await printed("status"), /mistral[^]*neighbours/);
  t.is(await asMember("/v2/workflows"), 403);
});

test.serial("a changed option names its restarts, and takes effect", async (t) => {
  await printed("config set site.mistral.role member");
  const report = await printed("preview --report");
  t.regex(report, /Mistral's engine.* restarts/);
  t.is(await site.up(), 0);
  t.is(await asMember("/v2/workflows"), 200);
  t.is(await asMember("/maintenance"), 403);
});

test.serial("a member runs a workflow with the stock client", async (t) => {
  const member = await Member.create(site);
  await member.installClient("mistral");
  await member.shell(`echo '${WORKFLOW}' >greet.yaml; openstack workflow create greet.yaml`);
  const { ID: id } = await member.openstack("workflow execution create greet");
  await member.when("workflowv2", `/executions/${String(id)}`, "SUCCESS", "state");
  const output = await member.shell(`openstack workflow execution output show ${String(id)}`);
  t.deepEqual(JSON.parse(output), { said: "Hello" });
});

test.serial("drift finds a stopped unit of the site's", async (t) => {
  await site.on("ctl3", "systemctl stop lldpd");
  t.is(await site.cloud("drift"), 1);
  t.regex(site.console, /started lldpd\.service/);
  await site.on("ctl3", "systemctl start lldpd");
});

test.serial("the deleted modules' daemons stop", async (t) => {
  fs.rmSync("site", { recursive: true });
  t.is(await site.upWithConsent({ extensions: undefined, site: undefined }), 0);
  t.deepEqual(new Set(await onControllers(UNITS)), new Set(["inactive inactive inactive"]));
  t.is((await site.pulumi("preview", "--expect-no-changes")).status, 0);
});
