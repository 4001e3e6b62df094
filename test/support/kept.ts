import type { ExecutionContext } from "ava";
import { type Guest, Guests, keyFolder } from "../../components/access/guests";
import { type Json, OpenStack, type Thing } from "../../components/access/openstack";
import { readNote, type Site, writeNote } from "../sites/support/site";
import { Member } from "../tenants/support/member";

/** A server that has to outlive a change of its cloud, and the load during that change. */

export async function tenant(site: Site): Promise<Guests> {
  const guests = new Guests(await site.admin(), "kept", keyFolder(site.stack));
  await guests.prepare();
  return guests;
}

export async function keptServer(site: Site, guests: Guests): Promise<Guest> {
  const { id, name } = (await guests.find("kept-old"))!;
  const [found] = await (
    await site.admin()
  ).get<Json[]>("network", "/v2.0/floatingips", "floatingips");
  return { id, name, floating: String(found!.floating_ip_address) };
}

export async function bootKeptServer(site: Site): Promise<void> {
  const guests = await tenant(site);
  const old = await guests.boot("old", "cmp1");
  await guests.reached(old);
  await guests.ssh(old.floating, writeNote(await guests.attach(old, await guests.volume("old"))));
}

const LISTS = {
  compute: "/servers",
  identity: "/regions",
  image: "/v2/images",
  volumev3: "/volumes",
};
const SCOPES = "/v2.0/address-scopes";

/** A member sends a request each second, and every fifth is a write. No confirmed one may be lost, nor the server, nor its note. */
export async function underLoad(
  t: ExecutionContext,
  site: Site,
  work: () => Promise<void>,
): Promise<void> {
  const [{ api, name, password }, guests] = [await Member.create(site), await tenant(site)];
  const { floating } = await keptServer(site, guests);
  const look = () =>
    guests.ssh(floating, `cat /proc/sys/kernel/random/boot_id; ${readNote("/dev/vdb")}`);
  const [before, began, written] = [await look(), Date.now(), [] as string[]];
  const write = async () => {
    const body = { address_scope: { ip_version: 4, name: "load" } };
    written.push((await api.post<Thing>("network", SCOPES, "address_scope", body)).id);
  };
  const answers: Promise<string>[] = [];
  const timer = setInterval(() => {
    const list = Object.entries(LISTS)[answers.length % 5];
    answers.push(
      (list ? api.ask("GET", ...list) : write()).then(
        () => "",
        (error: unknown) =>
          `${new Date().toISOString().slice(11, 19)} ${list?.[0] ?? "network"} ${String(error).slice(0, 100)}`,
      ),
    );
  }, 1000);
  try {
    await work();
  } finally {
    clearInterval(timer);
    const failed = (await Promise.all(answers)).filter(Boolean);
    t.log(
      [
        `${failed.length} of ${answers.length} requests failed in ${Math.round((Date.now() - began) / 1000)} s`,
        ...failed,
      ].join("\n"),
    );
  }
  const again = await OpenStack.login({
    authUrl: site.lab.outputs.authUrl,
    password,
    project: name,
    user: name,
  });
  const found = new Set(
    (await again.get<Thing[]>("network", SCOPES, "address_scopes")).map(({ id }) => id),
  );
  t.true(written.length > 0);
  t.deepEqual(
    written.filter((id) => !found.has(id)),
    [],
  );
  t.regex(before, /kept/);
  t.is(await look(), before);
}
