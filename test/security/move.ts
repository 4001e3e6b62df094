import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test from "ava";
import { renewedUntil } from "../../cli/operations/renewal";
import { collect } from "../../components/core/process";
import { hostOf, liveMigrate } from "../sites/support/site";
import { bootKeptServer, keptServer, tenant, underLoad } from "../support/kept";
import { printed } from "../support/lab";
import { checkOut } from "../support/release";
import { site } from "./support/cloud";

test.after.always(() => site.dispose());

test.serial(
  "deploy: 58e6c2a deploys a lab, the current code takes it over, and a server keeps a note",
  async (t) => {
    const cwd = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-release-"));
    t.teardown(() => {
      fs.rmSync(cwd, { recursive: true });
    });
    checkOut("58e6c2a", cwd);
    const file = path.join(cwd, path.basename(site.config));
    fs.copyFileSync(site.config, file);
    const { status } = await collect("./cloud", ["up", "--skip-first-server"], {
      cwd,
      onOutput: (data) => void process.stderr.write(data),
    });
    fs.copyFileSync(file, site.config);
    t.is(status, 0);
    t.is(await site.up(), 0);
    t.is(site.lab.cloud.security.tls, "off");
    await bootKeptServer(site);
  },
);

test.serial("move: a jump is refused", async (t) => {
  t.is(await site.up({ "security.tls": "required" }), 2);
  t.regex(site.console, /this one is at off. Fix: set it to offered/);
});

for (const stage of ["offered", "used", "required"])
  test.serial(`move: TLS is ${stage}`, (t) =>
    underLoad(t, site, async () => {
      t.is(await site.up({ "security.tls": stage }), 0);
    }),
  );

test.serial(
  "move: status names the old server's console, until the server has migrated",
  async (t) => {
    const [guests, api] = [await tenant(site), await site.admin()];
    const old = await keptServer(site, guests);
    const notice = new RegExp(`the console of server ${old.id} has no TLS`);
    t.regex(await printed("status"), notice);
    await liveMigrate(api, guests, old, (await hostOf(api, old)) === "cmp1" ? "cmp2" : "cmp1");
    t.notRegex(await printed("status"), notice);
  },
);

test.serial(
  "renew: each daemon shows its new certificate, and no API or database has restarted",
  async (t) => {
    const processes = () =>
      site.on(
        "ctl1",
        "pgrep 'mariadbd|uwsgi|ovsdb-server'; systemctl show -P MainPID rabbitmq-server",
      );
    const before = await processes();
    await underLoad(t, site, async () => {
      t.is(await site.cloud("certificate", "renew", "--force"), 0);
      t.is(await site.up(), 0);
    });
    t.is(await processes(), before);
    for (const where of [
      "10:5000",
      "11:3306 -starttls mysql",
      "11:4567",
      "11:5671",
      "11:6643",
      "11:15000",
      "11:16650",
      "11:25672",
    ]) {
      const end = await site.on(
        "ctl1",
        `openssl s_client -connect 10.94.0.${where} | openssl x509 -noout -enddate -dateopt iso_8601`,
      );
      t.is(end.slice(9, 16), renewedUntil(), where);
    }
  },
);
