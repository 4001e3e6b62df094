import * as path from "node:path";
import test from "ava";
import { cloudFolder } from "../../components/util/paths";
import { printed, run } from "../support/lab";
import { site, sql } from "./support/lab";

// The daily commands of the documents, and the restore of one database.

test.serial("the daily commands of the documents work", async (t) => {
  for (const [command, expected] of Object.entries({
    "status --wait 180": /all \d+ checks passed/,
    "logs ctl1 nova": /nova-/,
    "ssh ctl1 pcs status": /Online: \[ ctl1 ctl2 ctl3 \]/,
    "ssh ctl1 pcs status resources": /vip-public.*Started ctl/,
    "config get security.tls": /^required$/m,
    "explain keystone-start-ctl2": /keystone-configure|keystone-bootstrap/,
    "certificate request": /BEGIN CERTIFICATE REQUEST/,
    "pulumi stack history": /Status: succeeded/,
    "lab resume": /all hosts run/,
  }))
    t.regex(await printed(command), expected, command);
});

test.serial("one database is restored from a backup of all, as the guide shows", async (t) => {
  const shell = (command: string): Promise<string> => run("sh", ["-c", command], 1200);
  const backup = path.join(cloudFolder(site.stack), "backup.sql");
  const images = "SELECT id, name FROM glance.images ORDER BY id";
  const saved = await sql(images);
  t.truthy(saved);
  await sql("CREATE OR REPLACE DATABASE other; CREATE TABLE other.row (id INT PRIMARY KEY)");
  await shell(`./cloud ssh ctl1 sudo mariadb-dump --single-transaction --all-databases >${backup}`);
  await sql('UPDATE glance.images SET name="damaged"; INSERT INTO other.row VALUES (42)');
  await shell(`./cloud ssh ctl1 sudo mariadb --one-database glance <${backup}`);
  t.is(await sql(images), saved);
  t.is(await sql("SELECT id FROM other.row; DROP DATABASE other"), "42");
});
