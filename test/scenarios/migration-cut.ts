import test from "ava";
import { hostOf, readNote } from "../sites/support/site";
import { keptServer, moveTo, tenant } from "../support/kept";
import { hostsRunning, power, seconds } from "../support/lab";
import { CONTROLLERS, onControllers, site, sql, until, untilRecovered } from "./support/lab";

// A host loses power when its server has moved, and Nova doesn't know that yet. The server never runs twice.

test.serial("a server that has just left its host by live migration runs once", async (t) => {
  const [api, guests] = [await site.admin(), await tenant(site)];
  const server = await keptServer(site, guests);
  const source = await hostOf(api, server);
  const destination = CONTROLLERS.find((name) => name !== source)!;
  const log = `/var/log/libvirt/qemu/$(virsh domname ${server.id}).log`;
  const stopped = site.on(
    source,
    `log=${log}; begun() { grep -c 'initiating migration' $log; }; before=$(begun)
     while [ "$(begun)" = "$before" ]; do sleep 0.05; done
     systemctl kill --kill-whom=main --signal=STOP nova-compute`,
  );
  await api.ask("POST", "compute", `/servers/${server.id}/action`, {
    "os-migrateLive": { host: destination, block_migration: "auto" },
  });
  await stopped;
  await until(
    `the server to run on ${destination}`,
    async () => (await site.on(destination, `virsh domstate ${server.id}`)) === "running",
  );
  t.is(await hostOf(api, server), source);
  const bootId = (): Promise<string> =>
    guests.ssh(server.floating, "cat /proc/sys/kernel/random/boot_id", 10);
  const before = await bootId();

  await power(site.lab, "off", source);
  const began = Date.now();
  const counts = new Set<number>();
  const looks = setInterval(() => void hostsRunning(server).then((each) => counts.add(each)), 500);
  t.teardown(() => {
    clearInterval(looks);
  });
  await until("the server to boot again", async () => (await bootId()) !== before, 600);
  t.log(`it had booted again after ${seconds(Date.now() - began)} s`);
  await untilRecovered();
  // None between the end of the copy and the new start, also if both are on one host.
  t.deepEqual([...counts].sort(), [0, 1]);
  t.is(await guests.ssh(server.floating, readNote("/dev/vdb")), "kept");
  t.like(await api.get("compute", `/servers/${server.id}`, "server"), { status: "ACTIVE" });
  await t.notThrowsAsync(moveTo(site, server, source));
});

test.serial("the dead migration gives its room in Placement back", async (t) => {
  const server = await keptServer(site, await tenant(site));
  const { id } = server;
  const held = (): Promise<string> =>
    sql(`SELECT DISTINCT consumer_id, name FROM placement.allocations JOIN placement.resource_providers provider ON provider.id = resource_provider_id
      WHERE BINARY consumer_id IN (SELECT uuid FROM nova.migrations WHERE instance_uuid = '${id}' UNION SELECT '${id}')`);
  const earlier = `updated_at = UTC_TIMESTAMP() - INTERVAL ${15 * site.lab.cloud.timeFactor} MINUTE`;
  await sql(`UPDATE nova.instances SET ${earlier} WHERE uuid = '${id}';
    UPDATE nova.migrations SET ${earlier} WHERE instance_uuid = '${id}'`);
  await onControllers("systemctl start openstack-ha-unfinished.service");
  t.is(await held(), `${id}\t${await hostOf(await site.admin(), server)}`);
});
