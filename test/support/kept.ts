import type { ExecutionContext } from "ava";
import { launchedServers } from "../../cli/commands/launch";
import { Stack } from "../../cli/project/open";
import { type Guest, type Guests, SMALLEST } from "../../components/access/guests";
import type { Json, Thing } from "../../components/access/openstack";
import { TEST_IMAGE } from "../../components/config/images";
import { stretched } from "../../components/core/time";
import { hostOf, liveMigrate, readNote, type Site, writeNote } from "../sites/support/site";
import { printed } from "./lab";
import { type Answer, type Api, APIS, type Budget, overBudget } from "./load";
import { Member } from "./member";

/** A server that has to outlive a change of its cloud, and the load during that change. */

export const KEPT = "kept";

export async function tenant(site: Site): Promise<Guests> {
  return launchedServers(await site.admin(), new Stack(site.stack));
}

/** Boots it if the cloud has none. */
export async function keptServer(site: Site, guests: Guests): Promise<Guest> {
  const server = await guests.find(KEPT);
  if (!server) return bootKeptServer(site);
  const { addresses } = await (
    await site.admin()
  ).get<{ addresses: Record<string, Json[]> }>("compute", `/servers/${server.id}`, "server");
  const floating = Object.values(addresses)
    .flat()
    .find((each) => each["OS-EXT-IPS:type"] === "floating")!;
  return { id: server.id, name: KEPT, floating: String(floating.addr) };
}

/** With a note on its volume. `login` has the arguments of ssh that `launch` prints. */
export async function bootKeptServer(site: Site): Promise<Guest & { login: string }> {
  const said = await printed(`launch ${KEPT} --flavor ${SMALLEST} --image ${TEST_IMAGE}`);
  const [, login, floating] = /^log in +ssh (.*@(\S+))/m.exec(said)!;
  const guests = await tenant(site);
  const server = { id: (await guests.find(KEPT))!.id, name: KEPT, floating: floating! };
  const device = await guests.attach(server, await guests.volume(KEPT));
  await guests.ssh(server.floating, writeNote(device));
  return { ...server, login: login! };
}

/** By live migration, unless it is there. @throws Error if it stays. */
export async function moveTo(site: Site, server: Guest, host: string): Promise<void> {
  const api = await site.admin();
  if ((await hostOf(api, server)) === host) return;
  await liveMigrate(api, await tenant(site), server, host);
  const now = await hostOf(api, server);
  if (now !== host) throw new Error(`expected ${server.name} on ${host}, got ${now}`);
}

const SCOPES = "/v2.0/address-scopes";

/** A member's request to one API. Keystone issues a token, and Neutron writes to the database. */
async function send(member: Member, api: Api): Promise<Json> {
  const { name, password } = member;
  const user = { domain: { name }, name, password };
  const [path, body] = {
    compute: ["/servers"] as const,
    identity: [
      "/auth/tokens",
      { auth: { identity: { methods: ["password"], password: { user } } } },
    ] as const,
    image: ["/v2/images"] as const,
    network: [SCOPES, { address_scope: { ip_version: 4, name: "load" } }] as const,
    volumev3: ["/volumes"] as const,
  }[api];
  const ask = (): Promise<Response> =>
    fetch(member.api.endpoint(api) + path, {
      // A connection of its own for each: a kept one would hide that no new ones are taken.
      headers: {
        connection: "close",
        "content-type": "application/json",
        "x-auth-token": member.api.header,
      },
      ...(body && { body: JSON.stringify(body), method: "POST" }),
      signal: AbortSignal.timeout(stretched(90_000)),
    });
  let response = await ask();
  if (response.status === 401) {
    // A token expires, and a new seed ends it.
    await member.logInAgain();
    response = await ask();
  }
  const text = await response.text();
  if (!response.ok) throw new Error(`HTTP ${response.status} ${text.replace(/\s+/g, " ")}`);
  return JSON.parse(text) as Json;
}

/**
 * A member sends a request each second, and every fifth is a write. Failed ones have to stay within the budget. No confirmed write may be
 * lost, nor the server, nor its note.
 */
export async function underLoad(
  t: ExecutionContext,
  site: Site,
  budget: Budget,
  work: () => Promise<void>,
): Promise<void> {
  const [member, guests] = [await Member.create(site), await tenant(site)];
  const { floating } = await keptServer(site, guests);
  const look = () =>
    guests.ssh(floating, `cat /proc/sys/kernel/random/boot_id; ${readNote("/dev/vdb")}`);
  const [before, began, written] = [await look(), Date.now(), [] as string[]];
  const requests: Promise<Answer>[] = [];
  const timer = setInterval(() => {
    const [api, sent] = [APIS[requests.length % APIS.length]!, Date.now()];
    requests.push(
      send(member, api).then(
        (body) => {
          if (api === "network") written.push((body.address_scope as Thing).id);
          return { api, sent };
        },
        (error: unknown) => ({ api, sent, failure: String((error as Error).cause ?? error) }),
      ),
    );
  }, 1000);
  try {
    await work();
  } finally {
    clearInterval(timer);
    const end = Date.now();
    const answers = await Promise.all(requests);
    const failed = answers.flatMap(({ api, failure, sent }) =>
      failure === undefined
        ? []
        : `${new Date(sent).toISOString().slice(11, 19)} ${api} ${failure.slice(0, 100)}`,
    );
    t.log(
      [
        `${failed.length} of ${answers.length} requests failed in ${Math.round((end - began) / 1000)} s`,
        ...failed,
      ].join("\n"),
    );
    t.deepEqual(overBudget(answers, end, budget, site.lab.cloud.timeFactor), []);
  }
  await member.logInAgain();
  const found = new Set(
    (await member.api.get<Thing[]>("network", SCOPES, "address_scopes")).map(({ id }) => id),
  );
  t.true(written.length > 1);
  t.deepEqual(
    written.filter((id) => !found.has(id)),
    [],
  );
  t.regex(before, /kept/);
  t.is(await look(), before);
}
