import test from "ava";
import { LAST_MONTH } from "../../components/config/security";
import { isSlowMachine } from "../../components/config/slow-machine";
import { hostOf, liveMigrate } from "../sites/support/site";
import { bootKeptServer, keptServer, tenant, underLoad } from "../support/kept";
import { printed } from "../support/lab";
import { FAILOVER, NO_FAILURE } from "../support/load";
import { adopt, site } from "../upgrade/takeover";

test.serial("move: the cloud still has no TLS, and a server keeps a note", async (t) => {
  adopt();
  // The last release didn't measure its machine.
  t.is(await site.up({ "lab.slowMachine": isSlowMachine() }), 0);
  t.is(site.lab.cloud.security.tls, "off");
  // status would name the console of the takeover's server too.
  const api = await site.admin();
  await api.removeAll("compute", "/servers", "servers", () => true);
  await bootKeptServer(site);
});

test.serial("move: a jump is refused", async (t) => {
  t.is(await site.up({ "security.tls": "required" }), 2);
  t.regex(site.console, /this one is at off. Fix: set it to offered/);
});

for (const stage of ["offered", "used", "required"])
  test.serial(`move: TLS is ${stage}`, (t) =>
    underLoad(t, site, FAILOVER, async () => {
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
    t.is(await site.up({ "security.certificatesUntil": "2060-01" }), 0);
    const before = await processes();
    await underLoad(t, site, NO_FAILURE, async () => {
      t.is(await site.cloud("certificate", "renew"), 0);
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
      t.is(end.slice(9, 16), LAST_MONTH, where);
    }
  },
);
