import { execFileSync } from "node:child_process";
import * as path from "node:path";
import test from "ava";
import { type Deleted, pickDeleted } from "../../cli/backups/deleted";
import { type Backup, choose, type Listed, type Wish } from "../../cli/backups/stored";
import { asCsv, type Change } from "../../cli/commands/audit";
import { jobSettings } from "../../components/operations/server-backup/server-backup";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";

const DAY = 86_400;
const item = (name: string, day: number, ...disks: string[]): Listed => ({
  ...{ kind: "server", name, project: "shop", projectId: "p1", time: day * DAY, state: "off" },
  disks: disks.map((id) => ({ id, name: `disk-${id}`, bytes: 1 })),
});
const backup = (day: number, items: Backup["items"]): Backup => ({
  id: `${day}`.repeat(64),
  cloud: "dev",
  policy: "nightly",
  time: "",
  items,
});

// The backup of db has failed on the second day, and its volume c has moved to web. On the third, the project has nothing.
const BACKUPS = [
  backup(1, { w: item("web", 1, "a"), d: item("db", 1, "b", "c"), o: item("old", 1, "e") }),
  backup(2, { w: item("web", 2, "a", "c"), d: item("db", 1, "b", "c") }),
  backup(3, { x: { ...item("web", 3, "f"), project: "other", projectId: "p2" } }),
];
const chosen = (wish: Partial<Wish>): string[] =>
  choose(BACKUPS, { names: [], ...wish }).map(
    ({ disks, id, time }) => `${id} ${time / DAY} ${disks.map((each) => each.id).join()}`,
  );

test("a name means the newest backup up to a time, of a server or of one disk", (t) => {
  t.deepEqual(chosen({ names: ["web", "old"], project: "shop" }), ["w 2 a,c", "o 1 e"]);
  t.deepEqual(chosen({ names: ["w"], at: new Date(1500 * DAY) }), ["w 1 a"]);
  t.deepEqual(chosen({ names: ["web"], at: "11111111" }), ["w 1 a"]);
  t.deepEqual(chosen({ names: ["disk-c"] }), ["w 2 c"]);
});

test("a project has what it had at its last backup, and each disk once", (t) => {
  t.deepEqual(chosen({ project: "shop" }).sort(), ["d 1 b", "w 2 a,c"]);
  t.deepEqual(chosen({ project: "p1", at: new Date(1500 * DAY) }).sort(), [
    "d 1 b,c",
    "o 1 e",
    "w 1 a",
  ]);
});

test("an unclear choice is refused", (t) => {
  for (const [wish, message] of [
    [{ names: ["web"] }, /^expected one server or volume web, got 2. Fix: give its id: w, x$/],
    [{ names: ["wbe"] }, /^there is no backup of wbe\./],
    [{ names: ["w", "disk-a"] }, /^disk-a is chosen twice/],
    [{ names: ["w"], at: "44444444" }, /^expected one backup 44444444, got 0/],
    [{ project: "none" }, /^there is no backup of the project none/],
  ] as const)
    t.throws(() => chosen(wish), { message });
});

test("a deleted server stands for the disks of its last deletion", (t) => {
  const disk = (id: string, name: string, image: string, server?: string) =>
    ({ id, name, image, server: server && { id: server, name: "web" } }) as Deleted;
  const all = [
    disk("s_disk", "web-root", "rebuilt", "s"),
    disk("s_disk", "web-root", "deleted", "s"),
    disk("v", "data", "volume"),
  ];
  t.deepEqual(
    pickDeleted(all, ["web", "data", "v"]).map(({ image }) => image),
    ["deleted", "volume"],
  );
  t.throws(() => pickDeleted([...all, disk("w", "web", "x")], ["web"]), {
    message: /got 2\. Fix: give its id: s, w$/,
  });
});

test("policies take ordinary spellings, and keep all of the last two days", (t) => {
  const settings = (policies?: object) =>
    jobSettings(
      parsedCloud(
        { ...development.options, serverBackups: { repository: "/mnt/servers", policies } },
        "dev",
      ),
    );
  t.like(settings(), { default: "nightly", policies: { nightly: { at: ["01:00"] } } });
  t.like(settings({ often: { at: ["6:00", "18:30:00"], keep: { daily: 2 } } }), {
    default: null,
    policies: {
      often: {
        at: ["06:00", "18:30"],
        keep: ["--keep-within=2d", "--keep-daily=2", "--keep-weekly=4"],
      },
    },
  });
  t.throws(() => settings({ a: { default: true }, b: { default: true } }), {
    message: /a is the default already/,
  });
  t.throws(() => settings({ none: {} }), { message: /users choose this name for no backups/ });
  t.throws(() => settings({ a: { at: "25:00" } }), { message: /serverBackups\.policies\.a\.at/ });
});

test("names in the audit trail stay text in CSV", (t) => {
  const change = {
    time: "2027-01-31T12:00:00Z",
    user: "=1+1",
    name: 'a "b",\nc',
    status: 204,
  } as Change;
  t.is(asCsv([change]).split("\n")[1], `2027-01-31T12:00:00Z,"'=1+1",,,,,,"a ""b"", c",,204,,,,,,`);
});

test("a project's tag chooses a policy before its property, and after the server's", (t) => {
  const script = `
import sys, types, unittest.mock
sys.modules["keystoneauth1"] = sys.modules["keystoneauth1.identity"] = unittest.mock.Mock()
import inventory
job = types.SimpleNamespace(config={"policies": ["nightly", "often", "rare"], "default": "nightly"})
def policy(own, **project):
    item = types.SimpleNamespace(record={"metadata": own}, disks=[])
    inventory.Cloud.judge(job, item, project)
    return item.policy
tags = ["plain", "ha_priority=1", "backup_policy=often"]
print(policy({}), policy({}, tags=tags[:2], backup_policy="rare"), policy({}, tags=tags, backup_policy="rare"))
print(policy({"backup_policy": "rare"}, tags=tags), policy({}, tags=["backup_policy=none"]))`;
  const folders = ["server-backup/job", "disks"].map((each) =>
    path.join(__dirname, "../../components/operations", each),
  );
  const env = { ...process.env, PYTHONPATH: folders.join(":") };
  t.is(
    execFileSync("python3", ["-B", "-c", script], { env, encoding: "utf8" }),
    "nightly rare often\nrare None\n",
  );
});
