import { eventually, Final, type Json, type Thing } from "../components/access/openstack";
import { Buckets } from "../test/support/buckets";
import { option, printed, seconds, sleep, Table } from "../test/support/lab";
import { OneHost } from "../test/support/one-host";

/**
 * Backups of servers beside cinder-backup, to the same S3, and then with many small volumes. It builds a lab of one host, and needs
 * MinIO, rclone and 50 GB of disk.
 *
 *   --only large|many
 */

const [DATA_GIB, CHANGED_MIB] = [8, 82];
const COUNTS = [100, 1000];
const AT_ONCE = 4;
const VOLUME = "volumev3";
/** The job's processes and restic's, in KiB. */
const MEMORY =
  "ps -eo rss,args | awk '/[s]erver_backup.py|[r]estic/ { sum += $1 } END { print sum + 0 }'";

const buckets = new Buckets("10.88.9.1");
const site = new OneHost("benchbackups", "10.88.", 3 * DATA_GIB);
let table: Table;

async function build(): Promise<void> {
  await buckets.start();
  const { accessKey, secretKey, url } = buckets;
  site.change({
    services: ["cinder-backup"],
    serverBackups: { repository: `s3:${url}/servers`, accessKey, readMiB: 100_000 },
    volumeBackups: { s3: { url, bucket: "volumes", accessKey } },
    config: { "cinder.conf": { backend_defaults: { max_over_subscription_ratio: 100 } } },
    undelete: { keepHours: 0 },
  });
  for (const name of ["cinder-backup", "server-backup"])
    await site.setSecret(`${name}-bucket`, secretKey);
  if ((await site.up()) !== 0) throw new Error("up has failed");
  // Its timer would take backups between the measured ones.
  await site.on("one", "systemctl stop openstack-job-server-backup.timer");
  const api = await site.admin();
  const quota_set = { gigabytes: -1, volumes: -1 };
  await api.ask("PUT", VOLUME, `/os-quota-sets/${api.projectId}`, { quota_set });
}

async function create(kind: "backup" | "volume", fields: Json): Promise<string> {
  const api = await site.admin();
  const { id } = await api.post<Thing>(VOLUME, `/${kind}s`, kind, { [kind]: fields });
  await available(kind, id);
  return id;
}

async function available(kind: "backup" | "volume", id: string): Promise<void> {
  const api = await site.admin();
  await eventually(`an available ${kind}`, 3000, async () => {
    const { status } = await api.get<Json>(VOLUME, `/${kind}s/${id}`, kind);
    if (String(status).startsWith("error")) throw new Final(`the ${kind} ${id} is in error`);
    return status === "available" || undefined;
  });
}

async function bytesRead(): Promise<number> {
  // OSDs report every five seconds.
  await sleep(12_000);
  const pool = '.pools[] | select(.name == "volumes").read_bytes';
  return Number(await site.on("one", `rados df --format json | jq '${pool}'`));
}

async function measure(what: string, work: () => Promise<unknown>): Promise<void> {
  const before = await bytesRead();
  const sampler = await site.on(
    "one",
    "cat >/run/memory.sh; setsid sh /run/memory.sh >/run/memory 2>&1 </dev/null & echo $!",
    `while sleep 1; do ${MEMORY}; done`,
  );
  const began = Date.now();
  await work();
  const took = Date.now() - began;
  const peak = Number(await site.on("one", `kill ${sampler}; sort -n /run/memory | tail -n 1`));
  const read = ((await bytesRead()) - before) / 2 ** 20;
  table.row(what, seconds(took), Math.round(read), peak > 0 ? Math.round(peak / 1024) : "");
}

const backUp = (name = ""): Promise<string> => printed(`server-backup now ${name}`.trim());

async function emptied(): Promise<void> {
  await (
    await site.admin()
  ).removeAll(VOLUME, "/volumes", "volumes", ({ name }) => name !== "large");
  await site.on("one", "openstack-ha-undelete empty");
}

async function large(): Promise<void> {
  await site.fill(await create("volume", { name: "small", size: 1 }), 1);
  await measure("first backup, 1 GiB", () => backUp("small"));
  await emptied();
  const id = await create("volume", { name: "large", size: DATA_GIB });
  await site.fill(id, DATA_GIB);
  await measure(`first backup, ${DATA_GIB} GiB`, () => backUp("large"));
  await measure("  cinder-backup", () => create("backup", { volume_id: id }));

  await site.write([id], CHANGED_MIB, 99);
  await measure("1 % changed", () => backUp("large"));
  let backup = "";
  await measure("  cinder-backup", async () => {
    backup = await create("backup", { volume_id: id, incremental: true });
  });

  await measure("restore", () => printed("server-backup restore large --beside --yes"));
  await emptied();
  await measure("  cinder-backup", async () => {
    const api = await site.admin();
    const restore = await api.post<Json>(VOLUME, `/backups/${backup}/restore`, "restore", {
      restore: { name: "copy" },
    });
    await available("backup", backup);
    await available("volume", String(restore.volume_id));
  });
}

async function many(): Promise<void> {
  const api = await site.admin();
  await api.removeAll(VOLUME, "/volumes", "volumes", () => true);
  await site.on("one", "openstack-ha-undelete empty");
  const ids: string[] = [];
  for (const count of COUNTS) {
    const [had, writer] = [ids.length, await site.admin()];
    const add = async (): Promise<void> => {
      for (let i = 0; i < (count - had) / AT_ONCE; i++) {
        const volume = { name: "tiny", size: 1 };
        ids.push((await writer.post<Thing>(VOLUME, "/volumes", "volume", { volume })).id);
      }
    };
    await Promise.all(Array.from({ length: AT_ONCE }, add));
    await eventually("all volumes", 1800, async () => {
      const busy = await writer.get<Thing[]>(VOLUME, "/volumes?status=creating", "volumes");
      return busy.length === 0 || undefined;
    });
    for (const round of [`${count - had} new`, "all changed"]) {
      await site.write(ids, 1, 1);
      await measure(`${count} volumes, ${round}`, () => backUp());
    }
  }
}

async function main(): Promise<void> {
  const only = new RegExp(option("only", ""));
  try {
    await build();
    table = new Table(["what", "seconds", "MiB read", "MiB of memory"], [28]);
    for (const part of [large, many]) if (only.test(part.name)) await part();
  } finally {
    await site.dispose();
    await buckets.remove();
  }
}

void main();
