import { randomUUID } from "node:crypto";
import test, { type ExecutionContext } from "ava";
import { eventually, type Json, OpenStack, type Thing } from "../../../components/access/openstack";
import { type Answer, type Call, send } from "./calls";
import { site } from "./lab";
import { member, shared, stranger } from "./tenant";
import type { DEFAULT_APIS, Tried } from "./things";

/** A reader of a project, a member of another one and a stranger try what works for the project's member. */

/** Of the member's project. */
export const reader = shared(async () => {
  const [admin, { api, name }, password] = [await site.admin(), await member(), randomUUID()];
  const [domain] = await admin.get<Thing[]>("identity", `/domains?name=${name}`, "domains");
  const { id } = await admin.post<Thing>("identity", "/users", "user", {
    user: { domain_id: domain!.id, name: "reader", password },
  });
  const [role] = await admin.get<Thing[]>("identity", "/roles?name=reader", "roles");
  await admin.ask("PUT", "identity", `/projects/${api.projectId}/users/${id}/roles/${role!.id}`);
  const { authUrl } = site.lab.outputs;
  return OpenStack.login({ authUrl, domain: name, password, project: name, user: "reader" });
});

const REFUSED = [401, 403, 404];

const named = ([method, type, path]: Call): string => `${method} ${type} ${path}`;

function idIn({ text }: Answer): string {
  const answer = JSON.parse(text) as Json;
  const [first, ...more] = Object.values(answer);
  const thing = more.length === 0 && typeof first === "object" ? (first as Json) : answer;
  // Barbican gives a URL.
  return String(thing.id ?? thing.uuid ?? thing.secret_ref).replace(/.*\//, "");
}

async function tryThing(t: ExecutionContext, tried: Tried): Promise<void> {
  const [{ api: ours }, { api: other }] = [await member(), await stranger()];
  const owner = tried.byAdmin ? await site.admin() : ours;
  const { create, ready = /^/ } = tried;
  const [, type, list] = create;
  const works = async (call: Call): Promise<Answer> => {
    const answer = await send(owner, call);
    t.true(answer.status < 300, `the owner's ${named(call)}: ${answer.text}`);
    return answer;
  };
  const made = await works(create);
  const id = tried.id ?? idIn(made);
  const path = tried.path?.(id) ?? `${list}/${id}`;
  const show: Call = ["GET", type, path];
  const settled = (): Promise<string> =>
    eventually(`${type} ${path} ready`, 180, async () => {
      const { text } = await send(owner, show);
      if (!ready.test(text)) throw new Error(text);
      return text;
    });
  const before = await settled();

  const changes: Call[] = [...tried.changes(path, id), ["DELETE", type, path]];
  const refused = async (who: string, user: OpenStack | undefined, call: Call): Promise<void> => {
    const { status, text } = await send(user, call, ours);
    t.true(REFUSED.includes(status), `${who}'s ${named(call)}: ${status} ${text}`);
  };
  for (const call of [create, ...changes]) await refused("a reader", await reader(), call);
  if (tried.hidden) await refused("a reader", await reader(), show);
  else t.is((await send(await reader(), show)).status, 200, `a reader sees ${type} ${path}`);
  for (const call of [show, ...changes]) await refused("another project", other, call);
  for (const call of [show, create, ...changes]) await refused("a stranger", undefined, call);
  for (const query of ["", "?all_tenants=1"])
    for (const user of [other, undefined]) {
      const { text } = await send(user, ["GET", type, (tried.id ? "/" : list) + query], other);
      t.false(text.includes(id), `others' list of ${type} ${list}${query}`);
    }
  t.is(await settled(), before);

  // So the refusals were about the user, and not about the call.
  for (const call of changes) {
    await settled();
    await works(call);
  }
}

export function testRoles(apis: typeof DEFAULT_APIS): void {
  for (const [name, things] of Object.entries(apis))
    test.serial(`${name}: a reader changes nothing, and others also see nothing`, async (t) => {
      for (const tried of await things((await member()).api, await site.admin()))
        await tryThing(t, tried);
    });
}
