import test from "ava";
import type { Guest } from "../../components/access/guests";
import type { Json, Thing } from "../../components/access/openstack";
import { collect } from "../../components/util/process";
import { addressesOf, readNote, writeNote } from "../sites/support/site";
import { power, printed, vipHolder } from "../support/lab";
import { apply, CONTROLLERS, onControllers, site, until, untilRecovered } from "./support/lab";
import { beside, guests, inServer, member, moves, onHost, shared } from "./support/tenant";

// A member's server with two disks is backed up while it writes, and comes back in each way.

const VAULT = CONTROLLERS.at(-1)!;
const COUNT = `sudo sh -c 'i=0; while :; do i=$((i + 1)); for disk in vda vdb; do echo $i | dd of=/dev/$disk bs=1M seek=400 conv=fsync; done; done' </dev/null &>/dev/null &`;

const command = async (words: string): Promise<string> =>
  printed(
    `server-backup ${words}${/^(list|restore)/.test(words) ? ` --project ${(await member()).name}` : ""}`,
  );
const mine = async (type: string, kind: string): Promise<(Json & Thing)[]> =>
  (await member()).api.get(type, `/${kind}/detail`, kind);

const web = shared(async () => {
  const all = await guests();
  const server = await all.boot("web");
  await all.reached(server);
  const data = await all.volume("data");
  await all.attach(server, data);
  await inServer(server, `${writeNote("/dev/vda")}; ${writeNote("/dev/vdb")}`);
  return { ...server, data };
});

async function notes(server: Guest): Promise<string> {
  await (await guests()).reached(server);
  return inServer(server, `${readNote("/dev/vda")}; ${readNote("/dev/vdb")}`);
}

test.before(async () => {
  await site.on(
    VAULT,
    "id vault || useradd -m -p '*' vault; install -D -m 644 /dev/stdin ~vault/.ssh/authorized_keys",
    await printed("backup --public-key"),
  );
  const { addresses } = site.lab.cloud.hosts.find(({ name }) => name === VAULT)!;
  await apply({
    serverBackups: {
      repository: `sftp:vault@${addresses.management}:/home/vault/servers`,
      hostKey: site.lab.outputs.sshHostKeys[VAULT],
      policies: { nightly: { at: `${(new Date().getUTCHours() + 12) % 24}:00`, default: true } },
    },
  });
  // The timer's first run, which would otherwise come between those of the tests.
  await onControllers("systemctl start openstack-job-server-backup.service");
});

test.serial("both disks are from one moment, and its owner sees the time", async (t) => {
  const server = await web();
  await inServer(server, COUNT);
  const said = await command(`now ${server.id}`);
  t.log(said);
  t.regex(said, /my-web: backed up \(frozen for/);
  await inServer(server, "sudo killall sh || :");
  t.regex(
    String(((await mine("compute", "servers"))[0]!.metadata as Json).backup_last),
    /^20\d\d-/,
  );

  await command("restore my-web-root my-data --beside --yes");
  const copies = (await mine("volumev3", "volumes")).filter(({ name }) =>
    name!.endsWith("-restored"),
  );
  const counter = (id: string) =>
    onHost(
      `rbd export volumes/volume-${id} - 2>/dev/null | tail -c +${400 * 2 ** 20 + 1} | head -n 1`,
    );
  const [a, b] = (await Promise.all(copies.map(({ id }) => counter(id)))).map(Number);
  t.true(a! > 0 && Math.abs(a! - b!) <= 1, `${a} and ${b}`);
  for (const { id } of copies) await (await member()).api.remove("volumev3", `/volumes/${id}`);
});

test.serial("a job that dies or hangs leaves no server paused or frozen", async (t) => {
  const server = await web();
  const hold = (end: string): string => `cd /usr/local/lib/openstack-ha/server-backup; python3 -c '
import inventory, json, moment, os, time
cloud = inventory.Cloud(json.load(open("/etc/openstack-ha/server-backup/job.json")))
item = cloud.fresh(inventory.Item("${server.id}", "server", "", "", 0, {}))
with moment.held(cloud.config, item, [f"{disk["pool"]}/{disk["rbd"]}" for disk in item.disks]): ${end}' || :`;
  const state = (): Promise<string> => beside(server, `virsh domstate ${server.id}`);
  const hangs = onHost(hold(`time.sleep(${10 * site.lab.cloud.timeFactor + 20})`));
  await until("a pause", async () => (await state()) === "paused");
  await until("its end", async () => (await state()) === "running", 15);
  await hangs;
  await onHost(hold("os.kill(os.getpid(), 9)"));
  await until("its end", async () => (await state()) === "running", 5);
  const frozen = `virsh qemu-agent-command ${server.id} '{"execute": "guest-fsfreeze-status"}'`;
  await until("its thaw", async () => (await beside(server, frozen)).includes("thawed"), 15);
  t.is(await notes(server), "keptkept");
});

test.serial("in place, it has its old data, its id and its address", async (t) => {
  const server = await web();
  await inServer(
    server,
    "for disk in vda vdb; do echo lost | sudo dd of=/dev/$disk bs=1M seek=500 conv=fsync; done",
  );
  await t.throwsAsync(command("restore my-web --yes"), { message: /still has my-web/ });
  await command("restore my-web --in-place --yes");
  t.is(await notes(server), "keptkept");
  t.like(await mine("compute", "servers"), [{ id: server.id, locked: false }]);
});

test.serial("its owner's actions work between backups", async (t) => {
  const [server, me] = [await web(), await member()];
  const id = server.id;
  t.true(await moves(server));
  for (const actions of [
    `openstack server resize --wait --flavor m1.micro ${id}; openstack server resize revert ${id}`,
    `openstack --os-volume-api-version 3.42 volume set --size 2 my-data; openstack server image create --wait ${id}`,
    `openstack server shelve ${id}; until [[ $(openstack server show -f value -c status ${id}) == SHELVED_OFFLOADED ]]; do sleep 2; done
    openstack server unshelve --wait ${id}`,
  ]) {
    await me.shell(actions);
    await (await guests()).isActive(id);
    t.regex(await command(`now ${id}`), /backed up/);
  }
  t.regex(await command("check"), /which equal its disks/);
  await me.shell(`openstack server rebuild --wait --image test ${id}`);
  t.is(await notes(server), "\0\0\0\0kept");
});

test.serial("a project that has lost everything comes back, at its addresses", async (t) => {
  const [server, all, { api }] = [await web(), await guests(), await member()];
  const addresses = await addressesOf(api, server.id);
  await all.clear();
  t.log(await command("restore --yes"));
  const [back] = await mine("compute", "servers");
  t.deepEqual(await addressesOf(api, back!.id), addresses);
  t.is(await notes({ ...server, id: back!.id }), "keptkept");
  t.regex(await command("restore --yes"), /has been restored before/);
});

test.serial(
  "after a power cut of the job's controller, the next run succeeds, and leaves nothing",
  async (t) => {
    const [first] = CONTROLLERS as [string];
    const volume = await (await guests()).volume("large");
    await onHost(`rbd bench --io-type write --io-size 4M --io-total 600M volumes/volume-${volume}`);
    const cut = collect("./cloud", ["server-backup", "now", volume], {});
    await until("restic", async () => (await onHost("pgrep -cf '[r]estic.* backup' || :")) !== "0");
    await power(site.lab, "off", first);
    await untilRecovered();
    t.not((await cut).status, 0);
    await site.on(await vipHolder(site.lab), "systemctl start openstack-job-server-backup.service");
    t.regex(await command(`now ${volume}`), /my-large: backed up/);
    t.is(await onHost(`rbd snap ls --format json volumes/volume-${volume} | jq length`), "1");
    t.deepEqual(await onControllers("grep -c server-backup /proc/mounts || :"), ["0", "0", "0"]);
  },
);
