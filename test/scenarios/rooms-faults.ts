import test, { type ExecutionContext } from "ava";
import { eventually } from "../../components/access/openstack";
import { hostOf } from "../sites/support/site";
import { keptServer, moveTo, tenant } from "../support/kept";
import { printed, seconds, sleep } from "../support/lab";
import { site, sql, until, untilRecovered } from "./support/lab";

// The room west is lost in three ways, and then the witness. A server there counts on its volume, so a second writer would show.

const COUNTER = "/dev/vdb bs=512 count=1";
const COUNT = `n=0; while n=$((n + 1)); do echo $n | sudo dd of=${COUNTER} conv=sync,fsync oflag=direct 2>/dev/null && echo $n >/tmp/n.new && mv /tmp/n.new /tmp/n; sleep 0.2; done`;

async function losesWest(t: ExecutionContext, begin: string, end: string): Promise<void> {
  const guests = await tenant(site);
  const server = await keptServer(site, guests);
  const inServer = (command: string) => guests.ssh(server.floating, command, 20);
  const bootId = () => inServer("cat /proc/sys/kernel/random/boot_id");
  const onDisk = async () => parseInt(await inServer(`sudo dd if=${COUNTER} iflag=direct`));
  await moveTo(site, server, "ctl3");
  const before = await bootId();
  await inServer(`rm -f /tmp/n; (${COUNT}) </dev/null >/dev/null 2>&1 &`);
  const mark = String(Date.now());
  await site.on(
    "ctl3",
    "mariadb",
    `CREATE OR REPLACE DATABASE rooms; CREATE TABLE rooms.marks (mark BIGINT PRIMARY KEY); INSERT INTO rooms.marks VALUES (${mark})`,
  );
  const confirmed = Number(await eventually("a first write", 60, () => inServer("cat /tmp/n")));

  await printed(begin);
  const began = Date.now();
  const after = () => seconds(Date.now() - began);
  await eventually("a list of the volumes", 600, async () =>
    (await site.admin()).ask("GET", "volumev3", "/volumes"),
  );
  t.log(`the APIs answered after ${after()} s`);
  await until("the server in the other room", async () => (await bootId()) !== before, 900);
  t.log(`the server answered after ${after()} s`);
  t.regex(await hostOf(await site.admin(), server), /^ctl[12]$/);
  t.is(await sql("SELECT mark FROM rooms.marks; DROP DATABASE rooms"), mark);
  const [taken, second] = [await onDisk(), await bootId()];
  t.true(taken >= confirmed, `${taken} of ${confirmed} confirmed writes`);

  await printed(end);
  await untilRecovered();
  t.log(`healthy after ${after()} s`);
  t.deepEqual([await onDisk(), await bootId()], [taken, second]);
  t.is(await site.on("ctl3", "virsh list --name"), "");
  t.notRegex(await site.on("ctl1", "ceph osd blocklist ls"), /:0\/0 /);
}

test.serial("a room loses power with its BMCs", (t) =>
  losesWest(t, "lab room off west", "lab room on west"),
);

test.serial("the link is cut, and both rooms reach the witness", (t) =>
  losesWest(t, "lab link off west east", "lab link on"),
);

test.serial("a room is cut off from everything, while its server runs", (t) =>
  losesWest(t, "lab link off west", "lab link on"),
);

test.serial("without the witness, the server runs on and a volume can be created", async (t) => {
  const guests = await tenant(site);
  const { floating } = await keptServer(site, guests);
  const bootId = () => guests.ssh(floating, "cat /proc/sys/kernel/random/boot_id");
  const before = await bootId();
  await printed("lab room off office");
  await sleep(60_000);
  await guests.volume("without-witness");
  t.is(await site.cloud("status"), 1);
  await printed("lab room on office");
  await untilRecovered();
  t.is(await bootId(), before);
});
