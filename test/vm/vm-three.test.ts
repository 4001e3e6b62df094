import { setTimeout } from "node:timers/promises";
import type { ExecutionContext } from "ava";
import { eventually } from "../../components/access/openstack";
import {
  admin,
  authority,
  bootId,
  cloud,
  deploy,
  healthy,
  ssh,
  stage,
  virsh,
} from "./support/suite";
import { Writer } from "./support/writer";

// Pacemaker, Galera, RabbitMQ and Keystone on three virtual machines, with the timers of real servers.

const HOSTS = ["ctl1", "ctl2", "ctl3"];
const PASSED = /all \d+ checks passed/;

const bootIds = (): Promise<string[]> => Promise.all(HOSTS.map(bootId));

/** The controller with the internal VIP fails while a client writes. It alone boots again, and no controller lacks a write. */
async function failover(t: ExecutionContext, fail: (host: string) => unknown): Promise<void> {
  await healthy();
  const before = await bootIds();
  const victim = await ssh("ctl1", "crm_resource --resource vip-internal --locate --quiet");
  const writer = new Writer(await admin(), authority());
  try {
    await writer.works();
    const began = Date.now();
    await fail(victim);
    await setTimeout(10_000);
    await writer.works();
    t.log(`no write for ${writer.outageSeconds(began)} s`);
  } finally {
    await writer.stop();
  }
  const booted = await eventually(`${victim} booted again`, 60, async () => {
    const id = await bootId(victim);
    return before.includes(id) ? undefined : id;
  });
  t.regex(await healthy(), PASSED);
  const after = await bootIds();
  t.true(after.includes(booted), "it was fenced once");
  t.deepEqual(
    HOSTS.filter((_, i) => before[i] !== after[i]),
    [victim],
  );
  for (const host of HOSTS) {
    const rows = (await ssh(host, "mariadb -BN", "SELECT id FROM keystone.region")).split("\n");
    t.deepEqual(
      writer.confirmed.filter((id) => !rows.includes(id)),
      [],
      `lost on ${host}`,
    );
  }
  t.log(`${writer.confirmed.length} confirmed writes`);
}

/** Drops all packets until the next boot. The host itself runs on. */
const isolate = (host: string): Promise<string> =>
  ssh(
    host,
    "cat >/run/cut.nft && systemd-run --quiet sh -c 'sleep 2; nft -f /run/cut.nft'",
    `table inet cut {
      chain in { type filter hook input priority -400; iif != lo drop; }
      chain out { type filter hook output priority -400; oif != lo drop; }
    }\n`,
  );

stage("up makes three healthy controllers", async (t) => {
  t.regex(await deploy(), PASSED);
});

stage("a controller is switched off: fence_virsh starts it, and no write is lost", (t) =>
  failover(t, (host) => virsh("destroy", host)),
);

stage("a clock jumps an hour ahead and back: status names it, and nothing restarts", async (t) => {
  const processes = (): Promise<string[]> =>
    Promise.all(
      HOSTS.map((host) =>
        ssh(
          host,
          "pidof corosync pacemakerd mariadbd haproxy; systemctl show -P MainPID rabbitmq-server keystone",
        ),
      ),
    );
  const before = [await bootIds(), await processes()];
  const host = await ssh("ctl1", "crmadmin --dc_lookup --quiet");
  await ssh(host, "date --set '+1 hour'");
  try {
    await setTimeout(60_000);
    await t.throwsAsync(cloud("status"), {
      message: new RegExp(`${host} base: its clock is \\d+ s ahead`),
    });
  } finally {
    await ssh(host, "date --set '-1 hour'");
  }
  await setTimeout(60_000);
  t.regex(await healthy(), PASSED);
  t.deepEqual([await bootIds(), await processes()], before);
});

stage("the running cloud changes to SBD, and no host reboots", async (t) => {
  const before = await bootIds();
  await cloud("config set fencing.method sbd");
  t.regex(await cloud("up --yes"), PASSED);
  for (const host of HOSTS) t.is(await ssh(host, "systemctl is-active sbd"), "active");
  t.notRegex(await ssh("ctl1", "cibadmin --query --scope resources"), /fence_virsh/);
  t.deepEqual(await bootIds(), before);
});

stage("a controller loses its networks: SBD resets it, and no write is lost", (t) =>
  failover(t, isolate),
);

stage("the running cloud changes back to fence_virsh, and no host reboots", async (t) => {
  const before = await bootIds();
  await cloud("config unset fencing.method");
  t.regex(await cloud("up --yes"), PASSED);
  for (const host of HOSTS) t.is(await ssh(host, "systemctl show -P ActiveState sbd"), "inactive");
  t.deepEqual(await bootIds(), before);
});
