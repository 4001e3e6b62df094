import { randomUUID } from "node:crypto";
import test from "ava";
import type { Change } from "../../cli/commands/audit";
import type { Thing } from "../../components/access/openstack";
import { power, printed } from "../support/lab";
import { loggedIn, open } from "./support/browser";
import { address, CONTROLLERS, site, sql, until, untilRecovered } from "./support/lab";
import { guests, member, newImage, stranger } from "./support/tenant";

// The audit trail says who changed what.

const trail = async (words: string): Promise<Change[]> =>
  JSON.parse(await printed(`audit --json ${words}`)) as Change[];
const password = randomUUID();

test.serial("it says who deleted a rule of a security group, and who tried", async (t) => {
  const [me, other] = [await member(), await stranger()];
  const group = await me.api.post<Thing>("network", "/v2.0/security-groups", "security_group", {
    security_group: { name: "=web" },
  });
  const rule = await me.api.post<Thing>(
    "network",
    "/v2.0/security-group-rules",
    "security_group_rule",
    {
      security_group_rule: {
        security_group_id: group.id,
        direction: "ingress",
        protocol: "tcp",
        port_range_min: 22,
        port_range_max: 22,
      },
    },
  );
  for (const { api } of [other, me])
    await api.remove("network", `/v2.0/security-group-rules/${rule.id}`);
  await until("four records", async () => (await trail(group.id)).length === 4);
  const name = `ingress tcp 22 22 ${group.id}`;
  t.like(await trail(group.id), [
    {
      user: me.name,
      action: "create",
      name: "=web",
      service: "neutron",
      address: address("external", 1),
    },
    { user: me.name, action: "create", name, resource: rule.id },
    { user: other.name, action: "delete", name, status: 404 },
    { user: me.name, action: "delete", name, status: 204, project: me.name },
  ]);
  t.regex(await printed(`audit --csv ${group.id}`), /,"'=web",/);
});

test.serial("it has each API, and no secret", async (t) => {
  const [me, all] = [await member(), await guests()];
  await all.volume("data");
  await newImage("mine");
  await all.boot("web");
  await me.api.ask("POST", "key-manager", "/v1/secrets", {
    name: "key",
    payload: password,
    payload_content_type: "text/plain",
  });
  await me.api.ask("POST", "identity", `/users/${me.api.userId}/application_credentials`, {
    application_credential: { name: "robot", secret: password },
  });
  const created = async (): Promise<string[]> =>
    (await trail(`--user ${me.name}`))
      .filter(({ action }) => action === "create")
      .map(({ name, service }) => `${service} ${name ?? ""}`);
  await until("the last record", async () => (await created()).includes("keystone robot"));
  for (const each of ["barbican key", "cinder my-data", "glance mine", "nova my-web"])
    t.true((await created()).includes(each), each);
  const whole = await sql("SELECT * FROM openstack_ha.audit");
  t.regex(whole, /\tplacement\t/);
  for (const secret of [password, me.password, "gAAAAA"]) t.false(whole.includes(secret));
});

test.serial("a change through the dashboard has the user's address", async (t) => {
  const page = await loggedIn(t);
  await open(page, "project/security_groups/create/");
  await page.locator("#id_name").fill("by-mouse");
  await page.locator("input[type=submit]").click();
  await until("its record", async () => (await trail("by-mouse")).length > 0);
  t.like(await trail("by-mouse"), [{ action: "create", address: address("external", 1) }]);
});

test.serial("it outlives a controller", async (t) => {
  const user = `--user ${(await member()).name}`;
  const before = await trail(user);
  await power(site.lab, "off", CONTROLLERS[0]!);
  await until("the trail", async () => (await trail(user)).length === before.length, 300);
  await untilRecovered();
  t.deepEqual(await trail(user), before);
});
