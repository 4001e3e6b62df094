import test from "ava";
import { RUNNER, scriptFile } from "../../components/core/document";
import { readStackFile } from "../fixtures/config/fixtures";
import { planOf, type Planned } from "../unit/support/plan";
import { Cluster } from "./support/cluster";

// Ceph's steps against its real daemons, without a lab. The tests of "one host" and of "cluster" each run in order.

const DISK = "/dev/openstack-ha-ceph";
const THREE = ["sto1", "sto2", "sto3"];
const CHECKSUM = "timeout 300 rbd export --no-progress volumes/kept - | sha256sum";
const OSDS = "ceph osd dump -f json | jq -c '[.osds[] | [.osd, .uuid]]'";
const MONITORS = "ceph mon dump -f json | jq -r '[.mons[].name] | sort | join(\" \")'";

let cluster: Cluster;
let checksum: string;

/** @param storage Options of the storage hosts, by their numbers. */
function plan(
  storage: Record<number, object> = { 1: {}, 2: {}, 3: {} },
  ceph: object = {},
): Promise<Planned> {
  const options = readStackFile("Pulumi.segregated.yaml");
  const hosts = [
    ...(options.hosts as { name: string }[]).filter(({ name }) => !name.startsWith("sto")),
    ...Object.entries(storage).map(([n, more]) => ({
      name: `sto${n}`,
      roles: ["storage"],
      id: 40 + Number(n),
      failureDomain: `rack${n}`,
      ...more,
    })),
  ];
  return planOf({
    ...options,
    hosts,
    ceph: { heartbeatGraceSeconds: 20, monitorLeaseSeconds: 5, placementGroups: 4, ...ceph },
  });
}

async function install(...hosts: string[]): Promise<void> {
  for (const host of hosts) await cluster.install(host, { [DISK]: host });
}

async function writeVolume(host: string): Promise<void> {
  await cluster.on(
    host,
    "head -c 24M /dev/urandom | rbd import --no-progress --object-size 1M - volumes/kept",
  );
  checksum = await cluster.on(host, CHECKSUM);
}

async function upAlone(...disks: string[]): Promise<string> {
  const options = readStackFile("Pulumi.segregated.yaml");
  const hosts = [{ name: "all", roles: ["controller", "compute", "network", "storage"], id: 41 }];
  const alone = await planOf({ ...options, hosts, highAvailability: false });
  return cluster.up(alone, ["all"], { disks_here: disks });
}

test.before(async () => {
  cluster = await Cluster.open([41, 42, 43, 44].map((id) => `10.83.2.${id}`));
});
test.after.always(() => cluster.close());

test.serial("one host: its monitor is recovered from the OSDs, even at other paths", async (t) => {
  await cluster.install("all", { "/dev/a": "a", "/dev/b": "b" });
  await upAlone("/dev/a", "/dev/b");
  await writeVolume("all");
  const osds = await cluster.on("all", OSDS);
  await cluster.install("all", { "/dev/a": "b", "/dev/b": "a" });
  t.regex(await upAlone("/dev/a", "/dev/b"), /recovered from its OSDs/);
  t.is(await cluster.on("all", CHECKSUM), checksum);
  t.is(await cluster.on("all", OSDS), osds);
  t.notRegex(await cluster.on("all", "cat /var/log/openstack-ha/*"), /AQ[\w+/]{36}==/);
  t.log(await cluster.on("all", "ceph health detail"));
});

test.serial("one host: a trash that has entries gets no schedule until it is empty", async (t) => {
  const up = (): Promise<string> => upAlone("/dev/a", "/dev/b");
  const schedules = (): Promise<string> => cluster.on("all", "rbd trash purge schedule ls -R");
  await cluster.on(
    "all",
    "rbd trash purge schedule rm --pool volumes && rbd create --size 1 volumes/old && rbd trash mv volumes/old",
  );
  t.notRegex(await up(), /schedule/);
  t.notRegex(await schedules(), /volumes/);
  const notices = JSON.stringify({
    step: { service: "ceph", stage: "notices", host: "all" },
    params: { purged: ["images", "volumes"] },
    script: ["lib/notices.sh", "ceph/notices.sh"].map(scriptFile).join("\n"),
  });
  t.regex(await cluster.on("all", RUNNER, notices), /trash of volumes, which has 1 entries/);
  await cluster.on("all", "rbd trash restore volumes/$(rbd trash ls volumes | cut -d ' ' -f 1)");
  t.regex(await up(), /schedule for the trash of volumes/);
  t.regex(await schedules(), /volumes/);
});

test.serial("one host: the only copy moves off a disk before its OSD is removed", async (t) => {
  await cluster.plug("all", "/dev/c", "c");
  t.regex(await upAlone("/dev/a", "/dev/c"), /removed osd\.0/);
  t.is(await cluster.on("all", CHECKSUM), checksum);
  t.regex(await upAlone("/dev/a", "/dev/c"), /^(unchanged\n?)+$/);
});

test.serial(
  "cluster: two of three hosts lose their system disks, and adopt their OSDs",
  async (t) => {
    await cluster.lose("all");
    await install(...THREE);
    await cluster.up(await plan(), THREE);
    await writeVolume("sto3");
    const osds = await cluster.on("sto3", OSDS);
    await install("sto1", "sto2");

    await cluster.on("sto3", "systemctl stop ceph-mon@sto3.service");
    await t.throwsAsync(cluster.up(await plan(), ["sto1"]), {
      message: /would found an empty cluster/,
    });
    await cluster.on("sto3", "systemctl start ceph-mon@sto3.service");

    t.regex(await cluster.up(await plan(), ["sto1", "sto2"]), /adopted osd.*adopted osd/s);
    t.is(await cluster.on("sto1", CHECKSUM), checksum);
    t.is(await cluster.on("sto1", OSDS), osds);
  },
);

test.serial("cluster: an empty disk replaces a dead one, which can't come back", async (t) => {
  await cluster.on("sto2", "systemctl stop ceph-osd@$(ceph osd ls-tree sto2).service");
  await cluster.plug("sto2", DISK, "spare");
  t.regex(await cluster.up(await plan(), ["sto2"]), /removed osd/);
  t.is(await cluster.on("sto2", CHECKSUM), checksum);
  await cluster.plug("sto2", "/dev/old", "sto2");
  await t.throwsAsync(cluster.up(await plan(), ["sto2"], { disks_here: [DISK, "/dev/old"] }), {
    message: /monitors don't know/,
  });
});

const RACKS = { failureDomain: "rack" };
const IN_RACK1 = { failureDomain: "rack1" };

test.serial("cluster: with racks, two hosts of one rack share no data", async (t) => {
  t.notRegex(await cluster.on("sto1", "ceph osd tree"), /rack/);
  await install("sto4");
  await cluster.up(await plan({ 1: {}, 2: {}, 3: {}, 4: IN_RACK1 }, RACKS), ["sto1", "sto4"]);
  const rack = (await cluster.on("sto1", "ceph osd ls-tree rack_rack1")).split("\n").map(Number);
  t.is(rack.length, 2);
  const maps = await cluster.on(
    "sto1",
    "for n in {1..8}; do ceph osd map volumes $n -f json; done | jq -s 'map(.up)'",
  );
  for (const up of JSON.parse(maps) as number[][])
    t.deepEqual([up.length, up.filter((osd) => rack.includes(osd)).length], [3, 1]);
});

test.serial("cluster: a drained host hands over its data and its monitor", async (t) => {
  await cluster.up(await plan({ 1: { state: "drained" }, 2: {}, 3: {}, 4: IN_RACK1 }, RACKS), [
    ...THREE,
    "sto4",
  ]);
  t.is(await cluster.on("sto2", MONITORS), "sto2 sto3 sto4");
  t.is(await cluster.on("sto2", "ceph osd ls | wc -l"), "3");
  t.is(await cluster.on("sto2", CHECKSUM), checksum);
});

test.serial(
  "cluster: a dead host is removed, the drained one returns, and racks end",
  async (t) => {
    await cluster.lose("sto4");
    await cluster.up(await plan(), THREE);
    t.is(await cluster.on("sto2", MONITORS), "sto1 sto2 sto3");
    t.notRegex(await cluster.on("sto2", "ceph osd tree; ceph auth ls | grep ^mgr"), /sto4/);
    t.regex(await cluster.on("sto2", "ceph osd pool get volumes crush_rule"), /replicated_rule/);
    t.is(await cluster.on("sto1", CHECKSUM), checksum);
  },
);

test.serial(
  "classes: each pool is on its class, and a database device outlives the system disk",
  async (t) => {
    for (const host of THREE) await cluster.lose(host);
    const options = readStackFile("Pulumi.segregated.yaml");
    const tiered = await planOf({
      ...options,
      highAvailability: false,
      ceph: { deviceClass: "hdd", tiers: [{ name: "ssd" }] },
      hosts: [{ name: "all", roles: ["controller", "compute", "network", "storage"], id: 41 }],
    });
    const disks = {
      "/dev/slow": "slow",
      "/dev/fast": "fast",
      "/dev/db": "db",
      "/dev/none": "none",
    };
    const up = (fast = "ssd", database = "/dev/db"): Promise<string> =>
      cluster.up(tiered, ["all"], {
        disks_here: ["/dev/slow", "/dev/fast"],
        osds: [`/dev/slow hdd ${database}`, `/dev/fast ${fast} -`],
      });
    await cluster.install("all", disks);
    await t.throwsAsync(up("nvme"), {
      message: /class ssd in 1 hosts for the pool volumes-ssd, got 0/,
    });
    t.regex(await up(), /class ssd of osd.1/);
    await writeVolume("all");
    const osdsOf = (pool: string): Promise<string> =>
      cluster.on(
        "all",
        `for n in {1..8}; do ceph osd map ${pool} $n -f json; done | jq -cs 'map(.up[]) | unique'`,
      );
    t.deepEqual([await osdsOf("volumes"), await osdsOf("volumes-ssd")], ["[0]", "[1]"]);
    t.is(await cluster.on("all", "ceph osd metadata 0 | jq -r .bluefs_dedicated_db"), "1");
    await cluster.install("all", disks);
    await t.throwsAsync(up("ssd", "/dev/none"), { message: /expected the database of the OSD/ });
    await up();
    t.is(await cluster.on("all", CHECKSUM), checksum);
    t.regex(await up(), /^(unchanged\n?)+$/);
  },
);
