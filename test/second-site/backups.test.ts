import test from "ava";
import { serversOf, volumesOf } from "../../cli/import/api";
import { joinProject } from "../../cli/import/target/projects";
import { type Guest, Guests } from "../../components/access/guests";
import type { Thing } from "../../components/access/openstack";
import { privateFolder } from "../../components/util/files";
import { addressesOf, readNote, writeNote } from "../sites/support/site";
import { Buckets } from "../support/buckets";
import { printed, sleep } from "../support/lab";
import { OneHost } from "../support/one-host";

// An intruder deletes a cloud's backups, and the cloud is lost. A new one gets a project back from the bucket alone.

const PROJECT = "shop";
const RESTIC = "/etc/openstack-ha/server-backup/restic/run";
const buckets = new Buckets("10.88.9.1");
const keys = privateFolder("shop");

let site: OneHost | undefined;
let password: string;
let server: Guest;
let before: Awaited<ReturnType<typeof contents>>;

test.after.always(async () => {
  await site?.dispose();
  await buckets.remove();
});

async function build(stack: string, bucket: string): Promise<number | null> {
  site = new OneHost(stack, "10.88.", 8);
  site.change({
    services: ["barbican"],
    serverBackups: { repository: `s3:${buckets.url}/${bucket}`, accessKey: buckets.accessKey },
  });
  await site.setSecret("server-backup-bucket", buckets.secretKey);
  if (password) await site.setSecret("server-backup", password);
  const status = await site.up();
  // It would take backups between those of the tests.
  await site.on("one", "systemctl stop openstack-job-server-backup.timer");
  return status;
}

/** What its owner would miss. */
async function contents() {
  const api = await site!.admin();
  const [project] = await api.get<Thing[]>("identity", `/projects?name=${PROJECT}`, "projects");
  const [[web], volumes] = [await serversOf(api, project!.id), await volumesOf(api, project!.id)];
  const guests = new Guests(api, PROJECT, keys);
  await guests.reached({ ...server, id: web!.id });
  const loose = volumes.find(({ name }) => name === "shop-loose")!;
  const quotas = `/os-quota-sets/${project!.id}`;
  return {
    addresses: await addressesOf(api, web!.id),
    cores: (await api.get<{ cores: number }>("compute", quotas, "quota_set")).cores,
    loose: await site!.on("one", `rbd export --no-progress volumes/volume-${loose.id} - | cksum`),
    note: await guests.ssh(server.floating, readNote("/dev/vda")),
    secret: await guests.ssh(
      server.floating,
      "sudo mkdir -p /srv; findmnt /srv >/dev/null || sudo mount /dev/vdb /srv; sha256sum /srv/orders",
    ),
  };
}

test.serial("a cloud backs up a project to a bucket with Object Lock", async (t) => {
  await buckets.start();
  await buckets.createLocked("servers");
  t.is(await build("lostsite", "servers"), 0);
  const api = await site!.admin();
  const project = await api.post<Thing>("identity", "/projects", "project", {
    project: { name: PROJECT },
  });
  await api.ask("PUT", "compute", `/os-quota-sets/${project.id}`, { quota_set: { cores: 33 } });
  const guests = new Guests(await joinProject(api, project), PROJECT, keys);
  await guests.prepare();
  server = await guests.boot("web");
  const loose = `volumes/volume-${await guests.volume("loose")}`;
  await site!.on("one", `rbd bench --io-type write --io-pattern rand --io-total 8M ${loose}`);
  await guests.reached(server);
  await guests.attach(server, await guests.volume("secret", "encrypted"));
  await guests.ssh(server.floating, `${writeNote("/dev/vda")}; sudo mkfs.ext4 -q /dev/vdb`, 300);
  t.regex(await printed("server-backup now"), /shop-loose: backed up/);

  // Only the freeze brings this to the disk in time.
  await guests.ssh(
    server.floating,
    `sudo sh -ec 'echo 360000 >/proc/sys/vm/dirty_expire_centisecs; mkdir /srv; mount -o commit=3600 /dev/vdb /srv
    head -c 1000000 /dev/urandom >/srv/orders'`,
  );
  const said = await printed("server-backup now");
  t.log(said);
  t.regex(said, /shop-web: backed up \(frozen for/);
  t.regex(await printed("server-backup check"), /which equal its disks/);
  before = await contents();
  t.like(before, { cores: 33, note: "kept" });
  password = (await printed("server-backup password")).trim();
});

test.serial("root on a controller deletes the backups, but the bucket keeps them", async (t) => {
  await sleep(2000);
  const whole = new Date().toISOString();
  await sleep(2000);
  await site!.on("one", `${RESTIC} forget --tag servers --unsafe-allow-remove-all --prune`);
  t.is(await site!.on("one", `${RESTIC} snapshots --json --tag servers`), "[]");
  await t.throwsAsync(buckets.rclone("backend", "cleanup-hidden", "s3:servers/data"), {
    message: /WORM protected/,
  });
  await buckets.rclone("copy", `s3,version_at='${whole}':servers`, "s3:rescued");
});

test.serial("a new cloud restores the project, and its server answers as before", async (t) => {
  await site!.dispose();
  t.is(await build("newsite", "rescued"), 0);
  const began = Date.now();
  t.log(await printed(`server-backup restore --project ${PROJECT} --yes`));
  t.deepEqual(await contents(), before);
  t.log(`it answers after ${Math.round((Date.now() - began) / 1000)} s`);
});

test.serial("the new cloud adds its backups, and keeps those of the lost one", async (t) => {
  const backups = async (): Promise<number> =>
    (JSON.parse(await printed("server-backup list shop-web --json")) as unknown[]).length;
  t.is(await backups(), 2);
  await printed("server-backup now");
  await printed("server-backup check");
  t.is(await backups(), 3);
});
