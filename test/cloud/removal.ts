import * as fs from "node:fs";
import type { ExecutionContext } from "ava";
import { type Json, OpenStack } from "../../components/access/openstack";
import { onHost } from "../../components/access/ssh";
import { hostsWith } from "../../components/config";
import { type Lab, printed, run } from "../support/lab";

/** Removes the optional services of a lab that has Heat, and adds them again. */
export async function removeAndAddHeat(
  t: ExecutionContext,
  lab: Lab,
  stackFile: string,
): Promise<void> {
  const sql = (input: string): Promise<string> =>
    onHost(lab.stack, lab.cloud.hosts[0]!, "mariadb -BN", { input, limitSeconds: 20 });
  const admin = (): Promise<OpenStack> => OpenStack.admin(lab.outputs);
  const template = { heat_template_version: "2021-04-16" };
  const { id } = await (
    await admin()
  ).post<{ id: string }>("orchestration", "/stacks", "stack", { stack_name: "kept", template });
  const trusts = "SELECT id, trustee_user_id FROM keystone.trust WHERE deleted_at IS NULL";
  const trusted = await sql(trusts);
  t.truthy(trusted);
  const file = fs.readFileSync(stackFile, "utf8");

  await printed("config unset services");
  const consent = lab.cloud.services.map((name) => `remove services.${name}`);
  await run("./cloud", ["config", "set", "consent", JSON.stringify(consent)], 300);
  t.regex(await printed("preview --report"), /heat.*stops.*Its data and its account stay/);
  await printed("up --skip-first-server");
  for (const { name: host } of hostsWith(lab.cloud, "controller")) {
    t.notRegex(await printed(`ssh ${host} ps -eo user`), /heat|barbican/);
    t.is(await printed(`ssh ${host} systemctl show -P UnitFileState heat-engine`), "disabled\n");
  }
  const without = await admin();
  t.throws(() => without.endpoint("orchestration"));
  t.regex(await printed("preview"), /^0 changes$/m);

  fs.writeFileSync(stackFile, file);
  await printed("up --skip-first-server");
  const api = await admin();
  t.is(
    (await api.get<Json>("orchestration", `/stacks/kept/${id}`, "stack")).stack_status,
    "CREATE_COMPLETE",
  );
  t.is(await sql(trusts), trusted);
  await api.remove("orchestration", `/stacks/kept/${id}`);
}
