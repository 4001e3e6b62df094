import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Json } from "../../components/access/openstack";
import { cloudFolder } from "../../components/util/paths";
import { readState } from "../../components/core/state";
import { collect } from "../../components/util/process";
import { hostOf, readNote } from "../sites/support/site";
import { keptServer, tenant } from "../support/kept";
import { power, printed } from "../support/lab";
import { temporaryFolder } from "../unit/support/runner";
import { CONTROLLERS, site, until } from "./support/lab";
import { OUTSIDE } from "./runner/catalogue";
import {
  act,
  bootWith,
  checksums,
  extend,
  fill,
  type History,
  IMAGE_DATA,
  makeHistory,
  repair,
} from "./support/since-backup";

// All controllers lose their system disks, and are restored from a backup.

/** Daemons add and remove these rows all the time. */
const PASSING = ["ovn_hash_ring", "provisioningblocks", "workers"];

/** The primary key of each row in the services' databases. */
async function rows(): Promise<string[]> {
  const queries = `SELECT CONCAT('SELECT "', table_schema, '.', table_name, '", ', GROUP_CONCAT('\`', column_name, '\`' ORDER BY column_name), ' FROM ', table_schema, '.\`', table_name, '\`;')
    FROM information_schema.key_column_usage WHERE constraint_name = 'PRIMARY' AND table_schema NOT IN ('mysql', 'sys')
    AND table_name NOT IN ('${PASSING.join("', '")}') GROUP BY table_schema, table_name`;
  return (await site.on("ctl1", "mariadb -N | mariadb -N", queries)).split("\n");
}

test.serial("it refuses a wrong password, a damaged backup and running controllers", async (t) => {
  t.is(await site.cloud("backup"), 0);
  const refuses = async (reason: RegExp, ...flags: string[]) => {
    const text = fs.readFileSync(site.config, "utf8");
    const { status, stderr } = await collect("./cloud", ["restore", "--yes", ...flags]);
    t.is(status, 2);
    t.regex(stderr, reason);
    t.is(fs.readFileSync(site.config, "utf8"), text);
  };
  await refuses(/ctl1 still has the cloud's databases/);
  await site.setSecret("backup", "AnotherPasswordOf32Letters123456");
  await refuses(/the stack's password doesn't open/);
  await printed("config unset secrets.backup");
  await site.on(
    OUTSIDE.name,
    `cd ~vault && rm -rf damaged && cp -a cloud damaged &&
    find damaged/data -type f -size +20k -exec dd if=/dev/urandom of={} bs=1 count=4 seek=9000 conv=notrunc status=none ';'`,
  );
  await refuses(
    /is damaged, choose another/,
    "--from",
    `sftp:vault@${OUTSIDE.address}:/home/vault/damaged`,
  );
});

test.serial("a lost state comes back", async (t) => {
  const [{ resources }, own] = [
    readState(site.stack, { secrets: true }),
    process.env.PULUMI_BACKEND_URL,
  ];
  t.teardown(() => void (process.env.PULUMI_BACKEND_URL = own));
  process.env.PULUMI_BACKEND_URL = `file://${temporaryFolder(t)}`;
  await printed("restore --state");
  t.true(
    JSON.stringify(readState(site.stack, { secrets: true }).resources) ===
      JSON.stringify(resources),
  );
});

interface Before {
  readonly history: History;
  readonly sums: string[];
}

/** The restore takes long. With this file, each later test can run again without it. */
const BEFORE = path.join(cloudFolder(site.stack), "before-restore.json");
const before = (): Before => JSON.parse(fs.readFileSync(BEFORE, "utf8")) as Before;

const inCeph = (volume: string): string => `volumes/volume-${volume}`;
const volumeImages = ({ volumes }: History): string[] => Object.values(volumes).map(inCeph);

test.serial("all controllers lose their system disks, and no older row", async (t) => {
  await site.on(
    "ctl1",
    "ceph auth get-or-create client.mine mon 'allow r' && ceph config set osd osd_max_scrubs 2",
  );
  let older: string[] = [];
  const history = await makeHistory(async () => {
    older = await rows();
    t.is(await site.cloud("backup"), 0);
  });
  const images = [...volumeImages(history), `vms/${history.servers.young}_disk`];
  await fill(images);
  const sums = await checksums(images);
  t.is(new Set(sums).size, images.length);
  fs.writeFileSync(BEFORE, JSON.stringify({ history, sums } satisfies Before));
  await Promise.all(CONTROLLERS.map((host) => power(site.lab, "off", host)));

  const begun = Date.now();
  t.is(await site.cloud("restore", "--yes"), 0);
  t.log(`${older.length} rows, restored in ${Math.round((Date.now() - begun) / 1000)} s`);
  const now = new Set(await rows());
  t.deepEqual(
    older.filter((row) => !now.has(row)),
    [],
  );
  const { servers, volumes } = history;
  t.true(site.console.includes(`  volume ${volumes.young} is younger than the backup`));
  t.regex(
    site.console,
    new RegExp(
      `Younger than the backup.*\n  server ${servers.young} .*\nDeleted.*\n  server ${servers.deleted}\nFix`,
    ),
  );
  t.regex(site.console, /First run .*restore --repair\. Only then run, for each: .* reboot --hard/);
  t.is(
    await site.on(
      "ctl1",
      "ceph auth get client.mine >/dev/null && ceph config get osd osd_max_scrubs",
    ),
    "2",
  );
});

const publicStatus = async (): Promise<number> => (await fetch(site.lab.outputs.authUrl)).status;
const computeState = (): Promise<string> =>
  site.on("cmp1", "systemctl show --property SubState --value nova-compute");

test.serial("before any repair, users and nova-compute wait, and status says why", async (t) => {
  t.is(await publicStatus(), 503);
  const { status, stdout } = await collect("./cloud", ["status"]);
  t.is(status, 1);
  t.regex(stdout, /closed to users.* Fix: \.\/cloud restore --repair/);
  t.is(await site.cloud("restore", "--yes"), 0);
  t.regex(site.console, /The restore of the backup \w+ goes on.*stays closed/s);
  await site.on("cmp1", "systemctl restart --no-block nova-compute");
  await until("a waiting nova-compute", async () =>
    (await site.on("cmp1", "journalctl --unit nova-compute --output cat")).includes(
      "restore --repair",
    ),
  );
  t.is(await computeState(), "start-pre");
  const { grown } = before().history.volumes;
  t.is(
    await site.on(
      "ctl1",
      `mariadb -Ne "SELECT size > 1 FROM cinder.volumes WHERE id = '${grown}'"`,
    ),
    "1",
  );
});

test.serial("the repair gives each volume its status, and younger things a record", async (t) => {
  t.log(await repair());
  t.is(await publicStatus(), 200);
  await until("a running nova-compute", async () => (await computeState()) === "running");
  await t.throwsAsync(extend(before().history.volumes.grown, 2), { message: /HTTP 400/ });
  const [api, { image, snapshot, volumes }] = [await site.admin(), before().history];
  const status = async (kind: string, id: string): Promise<unknown> =>
    (await api.get<Json>("volumev3", `/${kind}s/${id}`, kind)).status;
  t.is(await status("volume", volumes.attached), "in-use");
  t.is(await status("volume", volumes.young), "maintenance");
  t.is(await status("snapshot", snapshot), "available");
  t.is(await hostOf(api, await keptServer(site, await tenant(site))), "cmp2");
  const headers = { "X-Auth-Token": api.header };
  const file = await fetch(`${api.endpoint("image")}/v2/images/${image}/file`, { headers });
  t.is(await file.text(), IMAGE_DATA);
});

test.serial(
  "after every line of the advice in docs/backup.md, all checksums are equal",
  async (t) => {
    const [api, guests, { history, sums }] = [await site.admin(), await tenant(site), before()];
    const { servers, volumes } = history;
    const { deleted, shelved, young } = servers;
    await site.on("cmp2", `virsh destroy ${young}`);
    await site.on("ctl1", `rbd --id cinder cp vms/${young}_disk ${inCeph(young)}`);
    await repair();
    await site.on("cmp2", `virsh undefine ${young} --nvram`);
    await api.removeAll("compute", "/servers", "servers", ({ id }) => id === deleted);
    for (const id of [volumes.detached, volumes.young]) await guests.volumeIs(id, "available");
    t.deepEqual(await checksums([...volumeImages(history), inCeph(young)]), sums);

    // Only now, because a server writes to its disk when it boots.
    await api.ask("POST", "volumev3", `/volumes/${young}/action`, {
      "os-set_bootable": { bootable: true },
    });
    await guests.prepare();
    const again = await bootWith(guests, "cmp2", young, "root");
    t.teardown(() =>
      api.removeAll("compute", "/servers", "servers", ({ id }) => [again, shelved].includes(id)),
    );
    await act(shelved, { "os-start": null });
    await guests.isActive(shelved);
    t.regex(await printed("restore --compare"), /^The databases agree/m);
  },
);

test.serial("the older server reads and writes its volume, and gets another", async (t) => {
  const [guests, { history }] = [await tenant(site), before()];
  const old = await keptServer(site, guests);
  await guests.reached(old);
  await act(old.id, { reboot: { type: "HARD" } });
  await guests.isActive(old.id);
  await guests.reached(old);
  t.is(
    await guests.ssh(
      old.floating,
      `echo new | sudo dd of=/dev/vdb conv=fsync && ${readNote("/dev/vdb")}`,
    ),
    "kept",
  );
  t.is(
    await guests.ssh(old.floating, "cat /sys/block/vdc/serial"),
    history.volumes.attached.slice(0, 20),
  );
  await guests.detach(old, history.volumes.attached);
  const later = await guests.volume("later");
  t.is(await guests.attach(old, later), "/dev/vdc");
  await guests.detach(old, later);
});
