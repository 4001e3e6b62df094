import { execFileSync } from "node:child_process";
import test, { type ExecutionContext } from "ava";
import { alone } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { filesOn } from "../unit/support/rendered";
import { Member, until } from "./support/member";
import { openImage } from "./support/planned";

// Three real Galera members and HAProxies with their rendered files and the timeouts of servers, without Pacemaker. The tests run in order.

const members: Member[] = [];
let [first, second, third] = members as [Member, Member, Member];

/** As the last release without elections had them. */
const FORMER_CHECK = execFileSync(
  "git",
  ["show", "58e6c2a:components/shared/mariadb/galera-check.py"],
  { encoding: "utf8" },
);
const formerProxy = (text: string): string =>
  text.replace(/^ +(lua-load|tcp-request|default-server rise) .*\n/gm, "");

test.before(async () => {
  const servers = { timeouts: { short: false }, haproxy: { interMs: 2000, fall: 3 } };
  const plan = await planOf({ ...alone.options, ...servers }, { stack: alone.stack });
  for (const n of [1, 2, 3]) {
    const image = await openImage();
    members.push(new Member(`ctl${n}`, `10.81.0.1${n}`, image, filesOn(plan, `ctl${n}`)));
  }
  [first, second, third] = members as [Member, Member, Member];
  first.image.must("ip link add switch up type bridge");
  for (const each of members) each.plugInto(first);
});

test.afterEach.always((t) => {
  if (t.passed) return;
  for (const { name, image } of members)
    t.log(name, image.run("tail /tmp/{check,database}.log").output);
});

test.after.always(() => {
  for (const { image } of members) image.close();
});

/** Waits until the proxies of these members all write to one of them. */
async function agreed(among: readonly Member[]): Promise<Member> {
  let writer: Member | undefined;
  await until("one writer", () => {
    const found = among.map((each) => each.writer());
    writer = among.find(({ name }) => found.every((each) => each === name));
    if (!writer) throw new Error(found.join(", "));
    return true;
  });
  return writer!;
}

async function allWriteTo(t: ExecutionContext, { name }: Member): Promise<void> {
  await until("all members checked", () =>
    members.every((proxy) => members.every((each) => proxy.sees(each))),
  );
  t.deepEqual(
    members.map((each) => each.writer()),
    [name, name, name],
  );
}

const without = (lost: Member): Member[] => members.filter((each) => each !== lost);

test.serial("a single member elects itself", async (t) => {
  first.startCheck();
  await first.startDatabase("--wsrep-new-cluster");
  first.image.must(
    "mariadb",
    "CREATE DATABASE demo; CREATE TABLE demo.writes (id SERIAL PRIMARY KEY); GRANT ALL ON demo.* TO tester IDENTIFIED BY 'test'",
  );
  first.loadProxy();
  t.is((await agreed([first])).name, "ctl1");
});

test.serial("without elections, the first member's return cuts a running query", async (t) => {
  await first.stop("check");
  first.image.must("mariadb -e 'DROP DATABASE openstack_ha'");
  for (const each of [second, third]) {
    each.startCheck(FORMER_CHECK);
    await each.startDatabase();
  }
  for (const each of members) each.loadProxy(formerProxy);
  await agreed([second, third]);
  const runs = await third.longQuery();
  first.startCheck(FORMER_CHECK);
  await until("the query's end", () => !runs());
  await allWriteTo(t, first);
});

test.serial("old and new proxies agree at each step of an upgrade", async (t) => {
  t.is(second.loadProxy(), "ctl1");
  for (const each of [third, first, second]) {
    await each.stop("check");
    each.startCheck();
    await each.synced();
    await allWriteTo(t, first);
  }
  for (const each of [first, third]) t.is(each.loadProxy(), "ctl1");
});

test.serial("a member that returns takes no writes back, and cuts no query", async (t) => {
  await first.stop("database");
  const writer = await agreed([second, third]);
  const runs = await third.longQuery();
  await first.startDatabase();
  await allWriteTo(t, writer);
  t.true(runs());
});

test.serial(
  "the first connection after a proxy's reload or restart reaches the writer",
  async (t) => {
    const { name } = await agreed([second, third]);
    for (const each of members) {
      t.is(each.loadProxy(), name);
      await each.stop("proxy", "KILL");
      t.is(each.loadProxy(), name);
    }
  },
);

test.serial(
  "a proxy doesn't use the first member while its first check is under way",
  async (t) => {
    const { name } = await agreed([second, third]);
    first.image.must("kill -STOP $(</run/check.pid)");
    t.teardown(() => void first.image.must("kill -CONT $(</run/check.pid)"));
    await third.stop("proxy", "KILL");
    t.is(third.loadProxy(formerProxy), "ctl1");
    await third.stop("proxy", "KILL");
    t.is(third.loadProxy(), name);
  },
);

test.serial("a writer that is cut off loses the writes for good", async (t) => {
  const lost = await agreed(members);
  first.image.must(`ip link set ${lost.name} nomaster`);
  const writer = await agreed(without(lost));
  t.regex(lost.writer(), /ERROR/);
  const runs = await writer.longQuery();
  first.image.must(`ip link set ${lost.name} master switch`);
  await allWriteTo(t, writer);
  t.true(runs());
});

test.serial(
  "a writer without its daemon is replaced, and ends the sessions of a former proxy",
  async (t) => {
    const lost = await agreed(members);
    const runs = await third.longQuery();
    third.loadProxy();
    await lost.stop("check");
    const writer = await agreed(without(lost));
    lost.startCheck();
    await until("the query's end", () => !runs());
    await allWriteTo(t, writer);
  },
);

test.serial("the others elect a writer when it is killed", async (t) => {
  const lost = await agreed(members);
  await lost.stop("database", "KILL");
  const { name } = await agreed(without(lost));
  await until("the same writer on its own proxy", () => lost.writer() === name);
  t.not(name, lost.name);
});
