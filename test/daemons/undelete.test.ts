import { randomUUID } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Deleted } from "../../cli/backups/deleted";
import { PYTHON_PATH } from "../../components/core/document";
import { Disks } from "./support/disks";
import { until } from "./support/member";

// Nova's and Cinder's own drivers delete disks in a real Ceph, and the job keeps, copies and removes them.

const PROGRAM = "openstack-ha-undelete";
let disks: Disks;

test.before(async () => {
  disks = await Disks.start({}, 1);
  disks.image.must(
    "cat >/tmp/deleting.py",
    fs.readFileSync(path.join(__dirname, "support/deleting.py"), "utf8"),
  );
});
test.after.always(() => {
  disks.image.close();
});

const listed = (): Deleted[] => JSON.parse(disks.image.must(`${PROGRAM} list`)) as Deleted[];
const inCeph = (): string =>
  disks.image.must("for pool in vms volumes; do rbd ls $pool; rbd trash ls $pool; done");
const expire = (): void => {
  disks.configure(".keep_hours = 0");
  // An original goes after its clones.
  disks.image.must(`${PROGRAM} due && ${PROGRAM} due`);
  disks.configure(".keep_hours = 24");
};

for (const [release, python] of [
  ["2025.1", "/usr/bin/python3"],
  ["2026.1", "/opt/openstack/2026.1-*/bin/python3"],
] as const) {
  const call = (service: string, ...calls: (readonly [string, object])[]): string =>
    disks.image.must(
      `PYTHONPATH=${PYTHON_PATH} OPENSTACK_HA_PATCHES=keep_deleted ${python} /tmp/deleting.py ${service}`,
      JSON.stringify(calls),
    );

  test.serial(
    `${release}: a deleted volume comes back, also a clone whose original is deleted`,
    (t) => {
      const [original, clone, temporary] = [
        disks.volume("original"),
        randomUUID(),
        disks.volume("temporary"),
      ];
      disks.python(`write(volumes, "volume-${original}", (0, 5 * MIB), (GIB - 10, 10))
with rbd.Image(volumes, "volume-${original}") as image: image.create_snap("openstack-ha-backup-1")`);
      const expected = disks.digest("volumes", `volume-${original}`);
      call(
        "cinder",
        ["clone", { id: clone, original }],
        ["delete", { id: original, display_name: "original" }],
        ["delete", { id: clone, display_name: "it's a clone" }],
        ["delete", { id: temporary, use_quota: false }],
        ["delete", { id: randomUUID() }],
      );
      disks.image.must(`${PROGRAM} due`);
      t.notRegex(inCeph(), new RegExp(`^volume-|${temporary}`, "m"));
      t.deepEqual(
        listed().map(({ name }) => name),
        ["original", "it's a clone"],
      );

      const copy = disks.volume("copy");
      disks.image.must(`${PROGRAM} copy volumes ${listed()[1]!.image} ${copy}`);
      expire();
      t.is(inCeph(), `volume-${copy}\n`);
      t.is(disks.digest("volumes", `volume-${copy}`), expected);
      disks.image.must(`rbd rm --no-progress volumes/volume-${copy}`);
    },
  );

  test.serial(
    `${release}: a server's disk goes although it has a backup's snapshot, but not when a resize is undone`,
    (t) => {
      const [id, shelved] = [disks.server("web"), disks.server("shelved")];
      disks.python(`for part in ("config", "eph0"): rbd.RBD().create(vms, "${id}_disk." + part, MIB)
with rbd.Image(vms, "${id}_disk") as image: image.create_snap("openstack-ha-backup-1")`);
      const expected = disks.digest("vms", `${id}_disk`);
      call(
        "nova",
        ["delete", { id, task_state: "resize_reverting" }],
        ["delete", { id: shelved, task_state: "shelving_offloading" }],
      );
      t.deepEqual(listed(), []);
      call("nova", ["delete", { id, task_state: "rebuilding" }]);
      t.notRegex(inCeph(), new RegExp(`^${id}|config`, "m"));
      t.like(listed(), [
        { name: "web-root", bootable: true, properties: { hw_a: "b" } },
        { name: "web-eph0" },
      ]);
      t.is(disks.digest("vms", listed()[0]!.image), expected);
      expire();
      t.is(inCeph(), "");
    },
  );
}

/** As the patch leaves it. */
function deleted(name: string, project: string, mib: number): void {
  disks.python(`import json, time
name = "openstack-ha-deleted-${name}"
rbd.RBD().create(volumes, name, GIB); write(volumes, name, *[(i * MIB, MIB) for i in range(${mib})])
with rbd.Image(volumes, name) as image:
    image.metadata_set("openstack-ha.deleted", json.dumps({"id": "${name}", "wanted": True, "project": "${project}", "time": time.time()}))`);
}

test.serial(
  "a project can opt out, and the one that keeps most loses its oldest when Ceph fills up",
  async (t) => {
    disks.cloud.projects.p2 = {
      id: "p2",
      name: "secret",
      domain_id: "default",
      "Keep-Deleted": "No",
    };
    disks.save();
    deleted("another", "p3", 1);
    deleted("old", "p1", 150);
    deleted("new", "p1", 1);
    deleted("secret", "p2", 1);
    deleted("amphora", "service", 1);
    disks.image.must(`${PROGRAM} due`);
    t.deepEqual(
      listed().map(({ id }) => id),
      ["another", "old", "new"],
    );

    disks.configure(".full_percent = 10");
    await until(
      "Ceph's figures",
      () =>
        disks.image.run("ceph df -f json | jq -e '.stats.total_used_raw_ratio > 0.1'").status === 0,
    );
    disks.image.must(`${PROGRAM} due`);
    t.deepEqual(
      listed().map(({ id }) => id),
      ["another", "new"],
    );
    disks.image.must(`${PROGRAM} empty`);
    t.is(inCeph(), "");
  },
);
