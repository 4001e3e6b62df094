import test from "ava";
import { eventually, type Json, type Thing } from "../../components/access/openstack";
import { uuidFor } from "../../components/util/render";
import { Cluster } from "../storage/support/cluster";
import { planOf } from "../unit/support/plan";
import { bootIn, hostOf, readNote, Site, smallSite, tenant, writeNote } from "./support/site";
import { printed } from "../support/lab";

// A cloud on a Ceph cluster that it didn't deploy, with other names for pools and users. cmp2 has local disks. The tests run in order.

const site = new Site("cephtest", smallSite("10.93"));
const POOLS = { images: "os.images", vms: "os.vms", volumes: "os.volumes" };
/** As the value of a secret, it shows that any text arrives as it was set. */
const ODD_POOL = 'a$b"#;';

let cluster: Cluster;
const ceph = (command: string): Promise<string> => cluster.on("ceph", command);

test.before(async () => {
  // The cluster runs from an image of that lab.
  await printed("bake -s five");
  cluster = await Cluster.open(["10.93.0.41"]);
  await cluster.install("ceph", { "/dev/openstack-ha-ceph": "disk" });
  const hosts = [{ name: "ceph", id: 41, roles: ["controller", "compute", "storage"] }];
  await cluster.up(await planOf({ ...smallSite("10.93"), hosts }), ["ceph"]);
  await ceph(
    `for pool in os.{images,vms,volumes,fast,backups} '${ODD_POOL}'; do ceph osd pool create "$pool" 4; rbd pool init "$pool"; done`,
  );
});

test.after.always(async () => {
  await site.dispose();
  await cluster.close();
});

test.serial("the cloud needs its keys, and then changes nothing in the cluster", async (t) => {
  const external = {
    fsid: await ceph("ceph fsid"),
    monitors: ["10.93.0.41"],
    pools: POOLS,
    users: { cinder: "os-disks", glance: "os-images", nova: "os-servers" },
  };
  const options = {
    rbd_ceph_conf: "/etc/ceph/openstack-ha/ceph.conf",
    rbd_user: "os-disks",
    rbd_secret_uuid: uuidFor(site, "ceph-cinder"),
  };
  t.not(
    await site.up({
      ceph: { external, tiers: [{ name: "fast", pool: "os.fast" }] },
      computeGroups: [{ name: "local", disks: "local" }],
      "hosts[2].groups": ["local"],
      volumeBackends: [
        {
          name: "array",
          driver: "cinder.volume.drivers.rbd.RBDDriver",
          options,
          secrets: ["rbd_pool"],
          packages: ["lsscsi"],
        },
      ],
    }),
    0,
  );
  t.regex(site.console, /secrets.ceph-cinder: is missing/);

  // A volume that attaches shows that it doesn't use Nova's key.
  const ofNova = `profile rbd pool=${POOLS.vms}, profile rbd pool=${POOLS.images}`;
  for (const [use, user] of Object.entries(external.users))
    await site.setSecret(
      `ceph-${use}`,
      await ceph(
        `ceph auth get-or-create-key client.${user} mon 'profile rbd' mgr 'profile rbd' osd '${use === "nova" ? ofNova : "profile rbd"}'`,
      ),
    );
  await site.setSecret("volume-array-rbd-pool", ODD_POOL);
  const settings = (): Promise<string> =>
    ceph("ceph osd pool ls; ceph config dump; ceph auth ls | sha256sum");
  const before = await settings();
  const [status] = await Promise.all([
    site.up(),
    site.rename("CTL.Example.org"),
    site.rename("CMP1"),
    eventually("the lab's network", 300, () =>
      cluster.connect(`osha-${site.stack}`, "br-mgmt").then(() => true),
    ),
  ]);
  t.is(status, 0);
  t.is(await settings(), before);
  t.is(await site.on("cmp1", "hostname"), "CMP1");
  t.is(await site.on("cmp1", "command -v lsscsi"), "/usr/bin/lsscsi");
});

test.serial(
  "disks and volumes are in their pools, and a volume moves between servers",
  async (t) => {
    const { api, guests } = await tenant(t, site);
    const [shared, local] = await Promise.all([
      bootIn(api, guests, "office", "cmp1"),
      bootIn(api, guests, "office", "cmp2"),
    ]);
    t.is(await ceph("rbd ls os.vms"), `${shared.id}_disk`);
    t.regex(await site.on("cmp1", `virsh dumpxml ${shared.id}`), /auth username='os-servers'/);
    t.regex(await ceph(`rbd info os.vms/${shared.id}_disk`), /parent: os.images/);
    for (const [type, pool] of [
      [undefined, POOLS.volumes],
      ["fast", "os.fast"],
      ["array", ODD_POOL],
    ] as const) {
      const volume = await guests.volume("volume", type);
      t.is(await ceph(`rbd ls '${pool}'`), `volume-${volume}`);
      await guests.ssh(shared.floating, writeNote(await guests.attach(shared, volume)));
      await guests.detach(shared, volume);
      t.is(await guests.ssh(local.floating, readNote(await guests.attach(local, volume))), "kept");
    }
  },
);

test.serial("a server keeps its disk if Nova chooses a host with other disks", async (t) => {
  const { api, guests } = await tenant(t, site);
  const server = await bootIn(api, guests, "office", "cmp1");
  await guests.ssh(server.floating, writeNote("/dev/vda"));
  await api.ask("POST", "compute", `/servers/${server.id}/action`, { migrate: {} });
  await guests.isActive(server.id);
  t.like(
    await api.get<Json[]>("compute", `/os-migrations?instance_uuid=${server.id}`, "migrations"),
    [{ status: "error" }],
  );
  t.is(await hostOf(api, server), "cmp1");
  t.is(await guests.ssh(server.floating, readNote("/dev/vda")), "kept");
});

test.serial("a backup goes to a pool of that cluster, and restores a volume", async (t) => {
  await site.setSecret(
    "ceph-cinder-backup",
    await ceph(
      "ceph auth get-or-create-key client.os-saver mon 'profile rbd' osd 'profile rbd pool=os.backups'",
    ),
  );
  t.is(
    await site.up({
      services: ["cinder-backup"],
      volumeBackups: { ceph: { pool: "os.backups", user: "os-saver" } },
    }),
    0,
  );
  const { api, guests } = await tenant(t, site);
  const server = await bootIn(api, guests, "office", "cmp1");
  const volume = await guests.volume("saved");
  await guests.ssh(server.floating, writeNote(await guests.attach(server, volume)));
  await guests.detach(server, volume);
  const { id } = await api.post<Thing>("volumev3", "/backups", "backup", {
    backup: { volume_id: volume },
  });
  const ended = await eventually("the end of the backup", 300, async () => {
    const found = await api.get<Json>("volumev3", `/backups/${id}`, "backup");
    return found.status === "creating" ? undefined : found;
  });
  t.like(ended, { status: "available", fail_reason: null });
  t.regex(await ceph("rbd ls os.backups"), new RegExp(volume));
  const copy = await guests.volume("restored");
  await api.ask("POST", "volumev3", `/backups/${id}/restore`, { restore: { volume_id: copy } });
  await guests.volumeIs(copy, "available");
  t.is(await guests.ssh(server.floating, readNote(await guests.attach(server, copy))), "kept");
  await api.remove("volumev3", `/backups/${id}`);
});

test.serial("nothing has drifted, and the preview refuses another pool", async (t) => {
  t.is(await site.cloud("drift"), 0);
  site.change({ "ceph.external.pools.volumes": "other" });
  t.not(await site.cloud("preview"), 0);
  t.regex(site.console, /ceph.external.pools.volumes: .* os.volumes/);
});
