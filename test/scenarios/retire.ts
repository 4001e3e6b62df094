import test from "ava";
import type { Json } from "../../components/access/openstack";
import { keptServer, moveTo, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { fencingHistory, members } from "./support/controllers";
import { hosts, site, untilInService } from "./support/lab";

// Five controllers become three: ctl4 leaves, and ctl5 takes the place of ctl3, which keeps its server.

test.serial("two retire in one up, and the server on one of them runs on", async (t) => {
  const guests = await tenant(site);
  const server = await keptServer(site, guests);
  await moveTo(site, server, "ctl3");
  const bootId = (): Promise<string> =>
    guests.ssh(server.floating, "cat /proc/sys/kernel/random/boot_id");
  const [before, history] = [await bootId(), await fencingHistory()];
  await printed("host retire ctl4");
  t.regex(
    await printed("host retire ctl3 controller network"),
    /ctl3 gives up the role controller, network/,
  );
  t.is(await site.up(), 0);

  t.deepEqual(await members(), Array(6).fill("3"));
  t.is(await bootId(), before);
  t.is(await fencingHistory(), history);
  for (const host of ["ctl3", "ctl4"]) {
    // The metadata proxies of a compute host are HAProxy too, so its unit tells them apart.
    t.notRegex(
      await site.on(host, "ps -eo comm,unit:60"),
      /mariadbd|beam\.smp|corosync|(haproxy|tls-proxy)\.service|uwsgi|ovn-northd/,
    );
    t.is(
      await site.on(
        host,
        "ls -d /var/lib/mysql/keystone /etc/keystone/{keystone.conf,*-keys/*} 2>/dev/null || true",
      ),
      "",
    );
  }
  const api = await site.admin();
  for (const type of ["compute", "volumev3"]) {
    const services = await api.get<Json[]>(type, "/os-services", "services");
    t.deepEqual(
      services.filter(({ state }) => state !== "up"),
      [],
    );
  }
  await untilInService();
  await moveTo(site, server, "ctl1");
  await guests.attach(server, await guests.volume("after-retiring"));
});

test.serial("the host without a role is removed, and nothing has drifted", async (t) => {
  t.is(await site.up({ hosts: hosts().filter(({ name }) => name !== "ctl4") }), 0);
  t.regex(await printed("drift"), /no drift/);
});
