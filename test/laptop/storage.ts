import * as fs from "node:fs";
import * as os from "node:os";
import test from "ava";
import { parse, stringify } from "yaml";
import { Guests } from "../../components/access/guests";
import { OpenStack } from "../../components/access/openstack";
import { sshConfig } from "../../components/access/ssh";
import { machineState } from "../cloud/support/machine";
import { openLab, run } from "../support/lab";
import { machine, scratch, STACK } from "./support/cloud";

// A lab with three storage hosts loses disks and hosts, and keeps a volume. The tests run in order.

const OSDS = "ceph osd dump -f json | jq -c '[.osds[] | [.osd, .uuid]]'";

let volume: string;
let written: string;

const on = async (host: string, command: string): Promise<string> =>
  (await run("ssh", ["-F", sshConfig(STACK), host, `set -eo pipefail; ${command}`], 600)).trim();
const checksum = (): Promise<string> =>
  on("one", `rbd export --no-progress volumes/${volume} - | cksum`);
const admin = (): Promise<OpenStack> => OpenStack.admin(openLab(STACK).outputs);
const powerOff = (host: string): Promise<string> =>
  run("scripts/lab/lab", ["power", STACK, "off", host], 120);
const up = (): Promise<void> => cloud("up", "--yes", "--skip-first-server", "--", "--skip-preview");

async function cloud(...args: string[]): Promise<void> {
  const status = await scratch.cloud(...args);
  if (status !== 0) throw new Error(`./cloud ${args.join(" ")} ended with ${String(status)}`);
}

/** @param changes Options of old or new hosts, by name. Null removes the host. */
function editHosts(changes: Readonly<Record<string, object | null>>): void {
  const file = parse(fs.readFileSync(scratch.config, "utf8")) as {
    config: { "openstack-ha:hosts": { name: string }[] };
  };
  const hosts = new Map(file.config["openstack-ha:hosts"].map((host) => [host.name, host]));
  for (const [name, change] of Object.entries(changes)) {
    if (change === null) hosts.delete(name);
    else hosts.set(name, { name, ...hosts.get(name), ...change });
  }
  file.config["openstack-ha:hosts"] = [...hosts.values()];
  fs.writeFileSync(scratch.config, stringify(file));
}

test.serial("storage: the lab gets two more storage hosts, and a volume", async (t) => {
  editHosts({
    one: { failureDomain: "rack3" },
    two: { roles: ["compute"], id: 12, failureDomain: "rack2" },
    sto1: { roles: ["storage"], id: 41, failureDomain: "rack1" },
    sto2: { roles: ["storage"], id: 42, failureDomain: "rack2" },
  });
  await up();
  volume = `volume-${await new Guests(await admin(), "kept", os.tmpdir()).volume("volume")}`;
  const fill = `import os, rados, rbd
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("volumes") as pool, rbd.Image(pool, "${volume}") as image:
    for n in range(64): image.write(os.urandom(1 << 20), n << 24)`;
  await on("one", `python3 -c '${fill}'`);
  written = await checksum();
  t.is(await on("one", "ceph osd pool get volumes size"), "size: 3");
});

test.serial("storage: two of three storage hosts lose their system disks", async (t) => {
  const osds = await on("one", OSDS);
  await on("sto1", "test -b /var/lib/ceph/osd/ceph-*/block; touch /root/old");
  editHosts({ sto1: { rebuild: 2 }, sto2: { rebuild: 2 } });
  await t.throwsAsync(up());
  t.regex(scratch.console, /volumes would stop without sto1 and sto2/);

  await powerOff("sto1");
  await powerOff("sto2");
  await up();
  t.notRegex(await on("sto1", "ls /root"), /old/);
  t.is(await on("sto1", OSDS), osds);
  t.is(await checksum(), written);
});

test.serial(
  "storage: an OSD that keeps ending stays down until Ceph can mark it out",
  async (t) => {
    const unit = `ceph-osd@${await on("sto2", "ceph osd ls-tree sto2")}`;
    const show = (name: string): string => `systemctl show --value --property ${name} ${unit}`;
    const end = `systemctl start ${unit}; systemctl kill ${unit}; until [[ $(${show("SubState")}) == auto-restart ]]; do sleep 1; done`;
    await on("sto2", `for _ in 1 2 3 4 5; do ${end}; done`);
    t.is(await on("sto2", show("RestartUSecNext")), "30min");
  },
);

test.serial("storage: replace-disk gives Ceph a new disk, and racks are switched on", async (t) => {
  const old = await on("sto2", "cat /var/lib/ceph/osd/ceph-*/fsid");
  await on("sto2", "systemctl stop ceph-osd.target; blkdiscard --force /dev/openstack-ha-ceph");
  await cloud("config", "set", "ceph.failureDomain", "rack");
  await cloud("host", "replace-disk", "sto2");
  t.regex(scratch.console, /sto1 moves to the rack rack1/);
  await up();
  t.false((await on("one", OSDS)).includes(old));
  t.regex(await on("one", "ceph osd pool get volumes crush_rule"), /racks/);
  t.is(await checksum(), written);
});

test.serial("storage: a drained storage host and a dead compute host are removed", async (t) => {
  editHosts({ sto4: { roles: ["storage"], id: 44, failureDomain: "rack1" } });
  editHosts({ sto1: { state: "drained" }, two: { state: "absent" } });
  await up();
  await powerOff("two");
  editHosts({ sto1: null, two: null });
  await up();
  t.notRegex(await on("one", "ceph osd tree; ceph mon dump"), /sto1/);
  const services = await (
    await admin()
  ).get<{ host: string }[]>("compute", "/os-services?binary=nova-compute", "services");
  t.deepEqual(
    services.map(({ host }) => host),
    ["one"],
  );
  t.is(await checksum(), written);
});

test.serial("storage: a new storage host takes the place of a dead one", async (t) => {
  await powerOff("sto4");
  editHosts({ sto4: { state: "absent" } });
  // With two of three copies, the cloud is not healthy.
  await cloud(
    "run",
    "env",
    "OPENSTACK_HA_SKIP=health",
    "pulumi",
    "up",
    "--yes",
    "--skip-preview",
    "--stack",
    STACK,
  );
  editHosts({ sto4: null, sto5: { roles: ["storage"], id: 45, failureDomain: "rack1" } });
  await up();
  t.notRegex(await on("one", "ceph osd tree; ceph mon dump"), /sto4/);
  t.is(await checksum(), written);
});

test.serial("storage: destroy leaves no loop device", async (t) => {
  await cloud("destroy", "--yes");
  t.false((await run("losetup", ["--all"], 60)).includes(STACK));
  t.deepEqual(machineState(STACK), machine);
});
