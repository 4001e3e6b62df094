import test from "ava";
import type { Json } from "../../components/access/openstack";
import { hostOf } from "../sites/support/site";
import { keptServer, moveTo, tenant } from "../support/kept";
import { power, printed, seconds } from "../support/lab";
import { site, sql, until, untilRecovered } from "./support/lab";

// A host with only the role compute is drained, rebooted, loses power, and is replaced.

const runsOn = async (host: string, id: string): Promise<boolean> =>
  (await site.on(host, "virsh list --uuid")).includes(id);

test.serial("a server keeps running while its host is drained or rebooted", async (t) => {
  const [api, guests] = [await site.admin(), await tenant(site)];
  const server = await keptServer(site, guests);
  const bootId = (): Promise<string> =>
    guests.ssh(server.floating, "cat /proc/sys/kernel/random/boot_id");
  const before = await bootId();
  const isElsewhere = async (): Promise<boolean> =>
    !(await runsOn("cmp1", server.id)) && runsOn(await hostOf(api, server), server.id);

  await moveTo(site, server, "cmp1");
  for (const verb of ["drain", "activate"]) {
    await printed(`host ${verb} cmp1`);
    t.is(await site.up(), 0);
    t.true(await isElsewhere(), verb);
  }
  await moveTo(site, server, "cmp1");
  await printed("host reboot cmp1");
  t.true(await isElsewhere(), "reboot");
  t.is(await bootId(), before);
});

test.serial(
  "the servers of a compute host that loses power start on another, and the host comes back",
  async (t) => {
    const [api, guests] = [await site.admin(), await tenant(site)];
    const server = await keptServer(site, guests);
    await moveTo(site, server, "cmp1");
    // As if a user was switching it off when its host died.
    await sql(`UPDATE nova.instances SET task_state="powering-off" WHERE uuid="${server.id}"`);
    await power(site.lab, "off", "cmp1");
    const began = Date.now();
    await until(
      "the server on another host",
      async () => {
        const found = await api.get<Json>("compute", `/servers/${server.id}`, "server");
        return found["OS-EXT-SRV-ATTR:host"] !== "cmp1" && found.status === "ACTIVE";
      },
      300,
    );
    await guests.reached(server);
    t.log(`answers again after ${seconds(Date.now() - began)} s`);
    await untilRecovered();
    t.false(await runsOn("cmp1", server.id));
  },
);

test.serial("a compute host is replaced", async (t) => {
  await printed("ssh cmp1 touch /root/old");
  await printed("host replace cmp1");
  await printed("lab power off cmp1");
  t.is(await site.up(), 0);
  t.notRegex(await printed("ssh cmp1 ls /root"), /old/);
});
