import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { type Call, send } from "./support/calls";
import { site, until } from "./support/lab";
import { reader, testRoles } from "./support/roles";
import { shareKey } from "./support/services";
import { member, onHost, stranger } from "./support/tenant";
import { OPTIONAL_APIS } from "./support/things";

// The same as roles for the optional APIs, and no tenant gets a key of Ceph.

testRoles(OPTIONAL_APIS);

test.serial("designate: a reader neither gives a zone away nor accepts one", async (t) => {
  const offer = async ({ api, name }: Awaited<ReturnType<typeof member>>): Promise<Json> => {
    const zone = { name: `offered.${name}.example.org.`, email: "admin@example.org" };
    const { id } = await api.ask("POST", "dns", "/v2/zones", zone);
    return api.ask("POST", "dns", `/v2/zones/${String(id)}/tasks/transfer_requests`, {});
  };
  const [ours, theirs] = [await offer(await member()), await offer(await stranger())];
  for (const path of ["", `/${String(ours.id)}`]) {
    const seen = await send(await reader(), [
      "GET",
      "dns",
      `/v2/zones/tasks/transfer_requests${path}`,
    ]);
    t.true(seen.text.includes(String(ours.id)));
    t.false(seen.text.includes(String(ours.key)));
  }
  const body = { key: theirs.key, zone_transfer_request_id: theirs.id };
  const accept: Call = ["POST", "dns", "/v2/zones/tasks/transfer_accepts", body];
  t.is((await send(await reader(), accept)).status, 403);
  t.is((await send((await member()).api, accept)).status, 201);
});

test.serial(
  "manila: no tenant creates or reads a key, and status names those that exist",
  async (t) => {
    const [me, admin] = [await member(), await site.admin()];
    const { id } = await me.api.post<Thing>("sharev2", "/shares", "share", {
      share: { share_proto: "CEPHFS", size: 1 },
    });
    await me.when("sharev2", `/shares/${id}`, "available");
    await shareKey(id, me.name);
    const action = (body: Json): Call => ["POST", "sharev2", `/shares/${id}/action`, body];
    const listed = await send(admin, action({ access_list: null }));
    const [rule] = (JSON.parse(listed.text) as { access_list: Thing[] }).access_list;
    const newer = { "X-OpenStack-Manila-API-Version": "2.88" };
    const path = `/share-access-rules/${rule!.id}`;
    for (const user of [me.api, await reader()])
      for (const call of [
        action({ allow_access: { access_type: "cephx", access_to: "mine" } }),
        action({ access_list: null }),
        ["GET", "sharev2", `/share-access-rules?share_id=${id}`, undefined, newer],
        ["GET", "sharev2", path, undefined, newer],
        ["PUT", "sharev2", path, { update_access: { access_level: "rw" } }, newer],
      ] satisfies Call[])
        t.is((await send(user, call)).status, 403, JSON.stringify(call));
    await site.cloud("status");
    t.regex(site.console, /access rules of shares have a Ceph key/);
    t.is((await send(admin, action({ deny_access: { access_id: rule!.id } }))).status, 202);
    await until(
      "Ceph without that key",
      async () => !(await onHost("ceph auth ls")).includes(me.name),
    );
  },
);
