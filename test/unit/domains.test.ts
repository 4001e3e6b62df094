import test from "ava";
import { lossOf } from "../../plan/domains";
import { explain } from "../../plan/explain";
import { report } from "../../plan/report/markdown";
import { type Options, parsedCloud, validOptions } from "../fixtures/config/fixtures";

// What the loss of a failure domain does.

const ALL = ["controller", "compute", "network", "storage"];

/** Each word of `racks` is a host's failure domain. The hosts after the first three get `roles`. */
function cloudIn(racks: string, more: Options = {}, roles = ["compute", "storage"]) {
  const hosts = racks.split(" ").map((failureDomain, i) => ({
    ...{ failureDomain, name: `ctl${i + 1}`, id: 11 + i, roles: i < 3 ? ALL : roles },
  }));
  return parsedCloud({ ...validOptions(), hosts, ...more }, "dev");
}

const MOVE = "They start elsewhere once their hosts are fenced";
const WAIT = "They don't start elsewhere by themselves";
const OUTSIDE = "floating IPs and the routers' way outside";

test("one of three racks takes only its servers along", (t) => {
  t.deepEqual(lossOf(cloudIn("a b c"), "a"), {
    domain: "a",
    pauses: ["the APIs", "disks in Ceph", OUTSIDE],
    stops: [`servers (VMs) on 1 of 3 compute hosts. ${MOVE}`],
    loses: [],
    isFatal: false,
  });
});

test("of two racks, the one with the majority stops the cloud", (t) => {
  const cloud = cloudIn("a a b");
  t.like(lossOf(cloud, "a"), {
    stops: [
      "the APIs, because it has 2 of 3 controllers",
      "disks in Ceph, because it has 2 of 3 monitors and can have 2 of 3 copies",
      `servers (VMs) on 2 of 3 compute hosts. ${WAIT}`,
    ],
    isFatal: true,
  });
  t.deepEqual(lossOf(cloud, "a").loses, []);
  t.false(lossOf(cloud, "b").isFatal);
});

test("a rack with three storage hosts can have all copies, unless Ceph knows the racks", (t) => {
  const racks = "a b c b c a a";
  t.like(lossOf(cloudIn(racks), "a"), {
    stops: ["disks in Ceph, because it can have all copies"],
    loses: ["data of most disks and images in Ceph"],
  });
  t.false(lossOf(cloudIn(racks, { ceph: { failureDomain: "rack" } }), "a").isFatal);
});

test("half of the controllers are no majority", (t) => {
  const cloud = cloudIn("a b c a", {}, ["controller"]);
  t.is(lossOf(cloud, "a").stops[0], "the APIs, because it has 2 of 4 controllers");
});

test("with all controllers, the databases go back to their last backup", (t) => {
  const lost = (more: Options): string | undefined => lossOf(cloudIn("a a a", more), "a").loses[0];
  t.regex(lost({})!, /^the databases, with all projects/);
  t.is(
    lost({ backup: { repository: "/mnt/backups", everyHours: 6 } }),
    "the last 6 hours of the databases",
  );
  t.true(lossOf(cloudIn("a a a"), "a").stops.includes(OUTSIDE));
});

test("servers wait if most compute hosts are silent, or without instance HA", (t) => {
  const servers = (racks: string, more: Options = {}): string | undefined =>
    lossOf(cloudIn(racks, more, ["compute"]), "d").stops[0];
  t.is(servers("a b c d d d"), `servers (VMs) on 3 of 6 compute hosts. ${MOVE}`);
  t.is(servers("a b c d d d d"), `servers (VMs) on 4 of 7 compute hosts. ${WAIT}`);
  t.regex(servers("a b c d", { instanceHa: { enabled: false } })!, new RegExp(WAIT));
});

test("local disks and volumes of LVM are lost with their hosts", (t) => {
  const volumeBackends = [
    {
      name: "lvm",
      driver: "cinder.volume.drivers.lvm.LVMVolumeDriver",
      options: { volume_group: "cinder-volumes", target_helper: "tgtadm" },
    },
  ];
  const cloud = cloudIn("a b c d", { nova: { disks: "local" }, volumeBackends }, [
    "compute",
    "volume",
  ]);
  t.deepEqual(lossOf(cloud, "d").loses, [
    "volumes of LVM on 1 host",
    "local disks of servers on 1 host",
  ]);
  t.deepEqual(lossOf(cloud, "a").loses, ["local disks of servers on 1 host"]);
});

test("the report has a row for all domains that are alike, and names the fatal ones", (t) => {
  const text = (racks: string): string => {
    const cloud = cloudIn(racks);
    return report({ steps: [] }, { stack: "dev", catalogue: cloud.catalogue, cloud });
  };
  t.regex(
    text("a b c"),
    /survives the loss of any one failure domain.*\n\| `a`, `b`, `c` \| servers/s,
  );
  t.regex(text("a a b"), /can't do without: a<.*\n\| `a` \| the APIs.*\n\| `b` \|/s);
});

test("explain knows a failure domain", (t) => {
  t.regex(
    explain({ cloud: cloudIn("a a b"), plan: { steps: [] } }, "a"),
    /^a: a failure domain\n.*ctl2: controller.*the loss of a stops\n +the APIs/s,
  );
});
