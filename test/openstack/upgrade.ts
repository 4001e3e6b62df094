import test, { type ExecutionContext } from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { hostOf, liveMigrate } from "../sites/support/site";
import { keptServer, tenant, underLoad } from "../support/kept";
import { sleep } from "../support/lab";
import { site } from "../upgrade/takeover";

/** A cloud goes from 2025.1 to 2026.1, back, and there again for good. The tests run in this order. */

/** Nova stops on all controllers together, for a minute (docs/benchmarks.md). Chosen: three times that. No other API may fail. */
const NOVA_STOPS = { compute: 180 };

/** Where the running daemons of OpenStack have their code from. */
async function running(): Promise<string[]> {
  const found = await Promise.all(
    site.lab.cloud.hosts.map(({ name }) =>
      site.on(
        name,
        `for id in $(pgrep -f '^[^ ]*python.*(--log-file|privsep_context)|^[^ ]* uWSGI worker'); do grep -os '/opt/openstack/[0-9.]*\\|/dist-packages/yaml' /proc/$id/maps; done | sort -u`,
      ),
    ),
  );
  return [...new Set(found.flatMap((each) => each.split("\n")))];
}

/** Meanwhile the server writes a numbered sector to its volume each second, and notes in its memory which were confirmed. */
async function whileWriting(t: ExecutionContext, work: () => Promise<void>): Promise<void> {
  const guests = await tenant(site);
  const { floating } = await keptServer(site, guests);
  const mark = String(Date.now());
  const write = `echo ${mark} $i | dd of=/dev/vdb seek=$i conv=sync,fsync && echo ${mark} $i >>/tmp/${mark}`;
  await guests.ssh(
    floating,
    `sudo setsid sh -c 'i=0; while [ ! -e /tmp/${mark}.end ]; do ${write}; i=$((i+1)); sleep 1; done' >/dev/null 2>&1 &`,
  );
  try {
    await underLoad(t, site, NOVA_STOPS, work);
  } finally {
    await guests.ssh(floating, `touch /tmp/${mark}.end; sleep 3`);
  }
  const confirmed = (await guests.ssh(floating, `cat /tmp/${mark}`)).trim();
  const count = confirmed.split("\n").length;
  t.log(`${count} writes to the volume`);
  t.true(count > 60);
  t.is(
    (
      await guests.ssh(
        floating,
        `sudo dd if=/dev/vdb bs=${512 * count} count=1 iflag=direct | tr -d '\\000'`,
      )
    ).trim(),
    confirmed,
  );
}

/** It uses the server's stored request, its port and its volume. */
async function migrates(t: ExecutionContext): Promise<void> {
  const [api, guests] = [await site.admin(), await tenant(site)];
  const server = await keptServer(site, guests);
  const other = (await hostOf(api, server)) === "cmp1" ? "cmp2" : "cmp1";
  await liveMigrate(api, guests, server, other);
  t.is(await hostOf(api, server), other);
  await guests.reached(server);
}

test.serial("before: the cloud has kept Debian's release", async (t) => {
  t.deepEqual(await running(), ["/dist-packages/yaml"]);
});

test.serial("refused: an unhealthy cloud is left as it is", async (t) => {
  await site.on("cmp2", "systemctl stop neutron-ovn-metadata-agent");
  t.teardown(async () => {
    await site.on("cmp2", "systemctl start neutron-ovn-metadata-agent");
  });
  t.is(await site.up({ release: "2026.1" }), 2);
  t.regex(site.console, /release: expected a healthy cloud, got .*cmp2/);
  t.is(await site.on("ctl1", "ls /opt"), "");
});

test.serial("forward: all daemons run 2026.1, and nothing is lost", async (t) => {
  await whileWriting(t, async () => {
    t.is(await site.up({ release: "2026.1" }), 0);
  });
  t.deepEqual(await running(), ["/opt/openstack/2026.1"]);
  t.regex(
    await site.on(
      "ctl1",
      "zcat /var/backups/openstack-ha/before-2026.1-*/databases.sql.gz | tail -n 1",
    ),
    /Dump completed/,
  );
  await migrates(t);
});

test.serial("back: 2025.1 works with the server, and with what 2026.1 has created", async (t) => {
  const api = await site.admin();
  const create = async (kind: string, body: Json): Promise<string> =>
    (await api.post<Thing>("network", `/v2.0/${kind}s`, kind, { [kind]: body })).id;
  const network_id = await create("network", {});
  const subnet_id = await create("subnet", { cidr: "192.168.95.0/24", ip_version: 4, network_id });
  const router = `/v2.0/routers/${await create("router", {})}`;
  await api.ask("PUT", "network", `${router}/add_router_interface`, { subnet_id });
  await whileWriting(t, async () => {
    t.is(await site.up({ release: "2025.1" }), 0);
  });
  t.deepEqual(await running(), ["/dist-packages/yaml"]);
  await migrates(t);
  await api.ask("PUT", "network", `${router}/remove_router_interface`, { subnet_id });
  await api.remove("network", router);
});

test.serial("killed: an upgrade that is killed three times converges", async (t) => {
  site.change({ release: "2026.1" });
  for (const point of [
    /neutron-expand-ctl1 creating/,
    /nova-halt-ctl\d (cre|upd)ated/,
    /steps-apply-cmp1 updating/,
  ]) {
    t.log(
      `killed at ${point.source} after ${await site.killedUp(point, "--yes", "--skip-first-server", "--", "--skip-preview")} s`,
    );
    await sleep(2000);
  }
  t.is(await site.up(), 0);
  t.deepEqual(await running(), ["/opt/openstack/2026.1"]);
  await migrates(t);
});

test.serial("final: the way back is refused, and nothing has drifted", async (t) => {
  t.is(await site.up({ finalRelease: "2026.1" }), 0);
  t.is((await site.pulumi("preview", "--expect-no-changes")).status, 0);
  t.is(await site.cloud("drift"), 0);
  t.is(await site.up({ finalRelease: undefined, release: "2025.1" }), 2);
  t.regex(site.console, /there is no way back/);
});
