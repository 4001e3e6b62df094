import test from "ava";
import type { Json } from "../../components/access/openstack";
import { keptServer, moveTo, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { hosts, need, site, sql, untilInService } from "./support/lab";

// Three controllers become five, and three again: ctl4 leaves, and ctl5 takes the place of ctl3, which keeps its server. It needs a lab of its own.

const added = [4, 5].map((n) => ({
  name: `ctl${n}`,
  roles: ["controller"],
  id: 10 + n,
  failureDomain: `rack${n}`,
}));

const fencingHistory = (): Promise<string> =>
  site.on("ctl1", "stonith_admin --history '*' --verbose");

async function members(): Promise<string[]> {
  const lines = await site.on(
    "ctl1",
    String.raw`crm_node --list | wc -l; corosync-quorumtool -s | sed -n 's/^Expected votes: *//p'
rabbitmqctl --quiet --formatter json cluster_status | jq '.disk_nodes | length'
for db in nb:Northbound sb:Southbound; do ovn-appctl -t /run/ovn/ovn$(echo $db | cut -d: -f1)_db.ctl cluster/status OVN_$(echo $db | cut -d: -f2) | grep -c ' at .*) *[(nlm]\| at [^ ]*)$'; done`,
  );
  return [
    ...lines.split("\n"),
    (await sql("SHOW STATUS LIKE 'wsrep_cluster_size'")).split("\t")[1]!,
  ];
}

test.serial("two controllers join a cloud with servers", async (t) => {
  await moveTo(site, await keptServer(site, await tenant(site)), "ctl3");
  const history = await fencingHistory();
  await need({ hosts: [...hosts().filter(({ name }) => !/^ctl[45]$/.test(name)), ...added] });
  t.deepEqual(await members(), Array(6).fill("5"));
  t.is(await fencingHistory(), history);
  t.is(
    await site.on("ctl5", "rabbitmqctl eval 'application:get_env(rabbit, quorum_cluster_size).'"),
    "{ok,5}",
  );
});

test.serial("two retire in one up, and the server on one of them runs on", async (t) => {
  const guests = await tenant(site);
  const server = await keptServer(site, guests);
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
        "ls -d /var/lib/mysql/keystone /etc/keystone/keystone.conf 2>/dev/null || true",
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
  await need({ hosts: hosts().filter(({ name }) => name !== "ctl4") });
  t.regex(await printed("drift"), /no drift/);
});
