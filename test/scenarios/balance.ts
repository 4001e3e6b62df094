import test from "ava";
import type { Thing } from "../../components/access/openstack";
import { moveTo } from "../support/kept";
import { printed, sleep } from "../support/lab";
import { site, sql, until } from "./support/lab";
import { boot, counts, placed } from "./support/room";
import { guests, member } from "./support/tenant";

// One host is full, two are empty, and the cloud balances by itself.

const migrations = (): Promise<string> => sql("SELECT COUNT(*) FROM nova.migrations");

test.after.always(async () => {
  await (await guests()).clear();
  await (await site.admin()).remove("compute", "/flavors/third");
});

test.serial("the hosts even out, a group stays together, and then nothing moves", async (t) => {
  const { api } = await member();
  const group = await api.post<Thing>("compute", "/os-server-groups", "server_group", {
    server_group: { name: "together", policy: "soft-affinity" },
  });
  const all = await guests();
  const server = await all.request("my-a", "m1.nano");
  const { id } = await api.post<Thing>("compute", "/servers", "server", {
    server,
    "os:scheduler_hints": { group: group.id },
  });
  await all.isActive(id);
  const home = (await placed())[0]!.host;
  for (const name of "bcd") {
    const id = await boot(name);
    if ((await placed()).find((each) => each.id === id)!.host !== home)
      await moveTo(site, { id, name, floating: "" }, home);
  }
  t.deepEqual(await counts(), [4]);
  // Or they would rest for an hour.
  await sql("UPDATE nova.migrations SET updated_at = '2020-01-01'");
  await until("even hosts", async () => (await counts()).join() === "2,1,1", 1200);
  t.is((await placed()).find((each) => each.id === id)!.host, home);
  const before = await migrations();
  await sleep(20 * 60_000);
  t.is(await migrations(), before);
  t.regex(await printed("status"), /has moved 2 servers/);
});
