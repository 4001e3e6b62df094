import test from "ava";
import { collect } from "../../components/util/process";
import { printed, seconds } from "../support/lab";
import { site, until, untilRecovered } from "./support/lab";
import { boot, capacity, counts, placed } from "./support/room";
import { guests, member } from "./support/tenant";

// A member fills the cloud, and a host loses power: with the reserve, and without.

test.after.always(async () => {
  await (await guests()).clear();
  await (await site.admin()).remove("compute", "/flavors/third");
});

test.serial("a member fills the cloud up to its reserve, and reads why it is full", async (t) => {
  for (const name of "abcdef") await boot(name);
  await t.throwsAsync(boot("refused"), { message: /The cloud is full.*after a failure/ });
  const why = await collect("./cloud", ["capacity", "--why", "my-refused"]);
  t.regex(why.stdout, /no host takes it\n[^]*capacity\.spareHosts/);
  t.regex(await printed("capacity"), /third 0\b[^]*any one host, all servers fit\./);
});

test.serial("the fullest host loses power, and every server comes back", async (t) => {
  const { name } = (await capacity()).losses.reduce((a, b) => (b.servers > a.servers ? b : a));
  await printed(`lab power off ${name}`);
  const began = Date.now();
  await until(
    "all servers on other hosts",
    async () => (await placed()).every(({ host, status }) => host !== name && status === "ACTIVE"),
    600,
  );
  t.log(`all run again after ${seconds(Date.now() - began)} s`);
  t.deepEqual(await counts(), [3, 3]);
  await untilRecovered();
});

test.serial("balancing refills the host that has returned", async (t) => {
  // An evacuated server would rest for an hour.
  await site.on("ctl1", "mariadb nova", "UPDATE migrations SET updated_at = '2020-01-01'");
  t.regex(await printed("balance --apply --yes"), /(moved .*\n){2}/);
  t.deepEqual(await counts(), [2, 2, 2]);
  t.regex(await printed("balance"), /^No move/);
});

test.serial("without a reserve, exactly the servers that it names stay down", async (t) => {
  t.is(await site.up({ "capacity.spareHosts": 0 }), 0);
  for (const name of "gh") await boot(name);
  const mine = Map.groupBy(await placed(), ({ host }) => host);
  const victim = (await capacity()).losses.find(({ name }) => mine.get(name)?.length === 3)!;
  const [first, ...others] = (await placed()).filter(({ host }) => host === victim.name);
  for (const { id } of others)
    await (
      await member()
    ).api.ask("POST", "compute", `/servers/${id}/metadata`, {
      metadata: { ha_priority: "-1" },
    });
  const { down } = (await capacity()).losses.find(({ name }) => name === victim.name)!;
  const ids = (servers: readonly { id: string }[]): string[] => servers.map(({ id }) => id).sort();
  t.deepEqual(ids(down), ids(others));
  await printed(`lab power off ${victim.name}`);
  const left = async () => (await placed()).filter(({ host }) => host === victim.name);
  await until("the first on another host", async () => !ids(await left()).includes(first!.id), 600);
  await until(
    "no host for the others",
    async () => (await left()).every(({ status }) => status === "ERROR"),
    600,
  );
  t.deepEqual(ids(await left()), ids(down));
  await (await guests()).clear();
  await untilRecovered();
});
