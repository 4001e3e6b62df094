import * as fs from "node:fs";
import test from "ava";
import { readState } from "../../components/core/state";
import { collect } from "../../components/core/process";
import { readNote } from "../sites/support/site";
import { keptServer, moveTo, tenant } from "../support/kept";
import { power, printed } from "../support/lab";
import { temporaryFolder } from "../unit/support/runner";
import { CONTROLLERS, site } from "./support/lab";
import { needProduction, OUTSIDE } from "./support/production";

// All controllers lose their system disks, and are restored from a backup. Adds cmp1, cmp2, monitoring and backups.

test.before(async () => {
  await needProduction();
  await moveTo(site, await keptServer(site, await tenant(site)), "cmp1");
});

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
    const before = fs.readFileSync(site.config, "utf8");
    const { status, stderr } = await collect("./cloud", ["restore", "--yes", ...flags]);
    t.is(status, 2);
    t.regex(stderr, reason);
    t.is(fs.readFileSync(site.config, "utf8"), before);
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

test.serial("all controllers lose their system disks, and no older row", async (t) => {
  await site.on(
    "ctl1",
    "ceph auth get-or-create client.mine mon 'allow r' && ceph config set osd osd_max_scrubs 2",
  );
  const older = await rows();
  t.is(await site.cloud("backup"), 0);
  const guests = await tenant(site);
  await guests.prepare();
  const [server, volume] = await Promise.all([
    guests.boot("young", "cmp2"),
    guests.volume("young"),
  ]);
  await Promise.all(CONTROLLERS.map((host) => power(site.lab, "off", host)));

  const begun = Date.now();
  t.is(await site.cloud("restore", "--yes"), 0);
  t.log(`${older.length} rows, restored in ${Math.round((Date.now() - begun) / 1000)} s`);
  const now = new Set(await rows());
  t.deepEqual(
    older.filter((row) => !now.has(row)),
    [],
  );
  t.regex(
    site.console,
    new RegExp(`Younger than the backup.*\n  server ${server.id} .*\n  volume ${volume} .*\nFix`),
  );
  t.is(
    await site.on(
      "ctl1",
      "ceph auth get client.mine >/dev/null && ceph config get osd osd_max_scrubs",
    ),
    "2",
  );
});

test.serial("the older server reads and writes its volume, and gets another", async (t) => {
  const guests = await tenant(site);
  const old = await keptServer(site, guests);
  await guests.reached(old);
  await (
    await site.admin()
  ).ask("POST", "compute", `/servers/${old.id}/action`, { reboot: { type: "HARD" } });
  await guests.isActive(old.id);
  await guests.reached(old);
  t.is(
    await guests.ssh(
      old.floating,
      `echo new | sudo dd of=/dev/vdb conv=fsync && ${readNote("/dev/vdb")}`,
    ),
    "kept",
  );
  const later = await guests.volume("later");
  t.is(await guests.attach(old, later), "/dev/vdc");
  await guests.detach(old, later);
});
