import test from "ava";
import type { Backup } from "../../cli/backups/stored";
import { Disks, RESTIC } from "./support/disks";
import { until } from "./support/member";

// The job that backs up servers, with a real Ceph and restic. The scenario server-backup has the real APIs and running servers.

const PROGRAM = "openstack-ha-server-backup";
let disks: Disks;
let [data, web] = ["", ""];

test.before(async () => {
  disks = await Disks.start();
  data = disks.volume("data", 3);
  web = disks.server("web", [data]);
  disks.python(`write(volumes, "volume-${data}", (0, 20 * MIB), (GIB - 4096, 8192), (2 * GIB + 512, 3 * MIB))
write(vms, "${web}_disk", (MIB, 4096))`);
});
test.after.always(() => {
  disks.image.close();
});

const now = (...names: string[]): string =>
  disks.image.must(`${PROGRAM} now`, JSON.stringify(names));
const tryNow = (...names: string[]) => disks.image.run(`${PROGRAM} now`, JSON.stringify(names));
const readMiB = (said: string): number => Number(/read (\d+) MiB/.exec(said)![1]);
const index = (): Backup[] => JSON.parse(disks.image.must(`${PROGRAM} index`)) as Backup[];
const newest = (): string => index().at(-1)!.id;
const digests = (): string[] => [
  disks.digest("vms", `${web}_disk`),
  disks.digest("volumes", `volume-${data}`),
];
const snapshots = (): string[] =>
  disks.image.must("rbd ls -l vms; rbd ls -l volumes").match(/@openstack-ha\S+/g) ?? [];
const restore = (backup: string, item: string, volumes: object, inPlace = false) =>
  disks.image.run(`${PROGRAM} restore`, JSON.stringify({ backup, item, volumes, inPlace }));

let copies: string[] | undefined;
/** What a restore of web gives. */
function restored(backup: string): string[] {
  const volumes = (copies ??= [1, 4].map((size) =>
    disks.volume("copy", size, { metadata: { backup_policy: "none" } }),
  ));
  const { output, status } = restore(backup, web, {
    [`${web}_disk`]: volumes[0],
    [data]: volumes[1],
  });
  if (status !== 0) throw new Error(output);
  return volumes.map((id) => disks.digest("volumes", `volume-${id}`));
}

test.serial("each backup reads only the changes, and restores what the disks had then", (t) => {
  t.true(readMiB(now()) < 50);
  const first = [newest(), digests()] as const;
  disks.python(`write(volumes, "volume-${data}", *[(i * MIB, 65536) for i in range(16)])
with rbd.Image(volumes, "volume-${data}") as image:
    image.discard(2 * GIB, 4 * MIB); image.resize(4 * GIB); image.write(b"new", 3 * GIB + 7)
with rbd.Image(vms, "${web}_disk") as image: image.discard(4 * MIB, 4 * MIB)`);
  // Ceph counts what is discarded as changed, and the job reads its zeros.
  t.true(readMiB(now()) <= 1 + 4 + 4);
  t.deepEqual(restored(newest()), digests());
  t.deepEqual(restored(first[0]), first[1]);
  t.is(readMiB(now()), 0);
  t.is(snapshots().length, 2);
  t.regex(
    disks.image.read("/tmp/posted"),
    new RegExp(`/servers/${web}/metadata .*"backup_last": "20`),
  );
});

test.serial("restic and rbd alone restore a disk", (t) => {
  disks.image.must(`set -e; ${RESTIC} restore --quiet ${newest()}:disks/${data} --target /tmp/out
rbd create --size 4G images/by-hand
for file in /tmp/out/*; do rbd import-diff --no-progress $file images/by-hand; done`);
  t.is(disks.digest("images", "by-hand"), digests()[1]!);
});

test.serial("after many changes of a region, a backup begins it again", (t) => {
  const files = (): string => disks.image.must(`${RESTIC} ls --quiet ${newest()} /disks/${data}`);
  t.regex(files(), /000000-01-/);
  disks.python(`write(volumes, "volume-${data}", (0, 32 * MIB))`);
  now();
  t.notRegex(files(), /000000-01-/);
  t.deepEqual(restored(newest()), digests());
});

test.serial("in place, all disks get their backup, or none does", (t) => {
  const [backup, before] = [newest(), digests()];
  const all = { [`${web}_disk`]: null, [data]: data };
  disks.python(
    `write(vms, "${web}_disk", (0, MIB), (900 * MIB, 10)); write(volumes, "volume-${data}", (2 * GIB, MIB))`,
  );
  const changed = digests();
  // The newest pack of data has only the volume's.
  const pack = disks.image
    .must("find /tmp/repository/data -size +5M -printf '%T@ %p\\n' | sort | tail -n 1")
    .trim()
    .split(" ")[1]!;
  disks.image.must(`cp ${pack} /tmp/pack; dd if=/dev/zero of=${pack} bs=1M count=1 conv=notrunc`);
  t.is(restore(backup, web, all, true).status, 2);
  t.deepEqual(digests(), changed);
  t.regex(
    disks.image.run(`${PROGRAM} check`).output,
    /the check has failed: .*Input\/output error/,
  );
  t.regex(disks.image.must(`${PROGRAM} notices`), /^attention\tserver-backup\tthe check of/);

  disks.image.must(`cp /tmp/pack ${pack}`);
  t.like(restore(backup, web, all, true), { status: 0 });
  t.deepEqual(digests(), before);
  t.is(snapshots().length, 2);
  t.regex(disks.image.must(`${PROGRAM} check`), /^web: restored \d+ MiB, which equal its disks/);
  t.notRegex(disks.image.must(`${PROGRAM} notices`), /attention/);
  now();
  t.deepEqual(restored(newest()), before);
});

/** As systemd does, and an image's first process doesn't. restic would take a dead process that is still listed for the owner of its lock. */
const REAPING = `import contextlib, ctypes, os, subprocess, sys
ctypes.CDLL(None).prctl(36, 1)
print(subprocess.run(sys.argv[1:]).returncode)
with contextlib.suppress(ChildProcessError):
    while os.wait(): pass`;

for (const [step, words, seconds] of [
  ["after its snapshots", "backup", 0],
  ["while restic reads", "backup", 1.5],
  ["at its commit", "files=", 0.5],
] as const)
  test.serial(`a job that is killed ${step} leaves nothing, and the timer goes on`, async (t) => {
    // At this pace, restic reads for 4 s.
    disks.python(`write(volumes, "volume-${data}", *[(GIB + 2 * i * MIB, MIB) for i in range(5)])`);
    disks.image.must(
      "cat >/tmp/killing; chmod +x /tmp/killing",
      `#!/bin/bash
[[ " $* " != *[\\ ,]${words}* ]] || { sleep ${seconds}; kill -KILL $PPID; } &>/dev/null &
exec ${RESTIC} "$@"`,
    );
    disks.configure('.restic = "/tmp/killing" | .read_mib = 1');
    t.like(disks.image.run(`python3 -c '${REAPING}' ${PROGRAM} now`, "[]"), { output: "-9\n" });
    disks.configure(`.restic = "${RESTIC}" | .read_mib = 200`);
    await until("no restic", () => disks.image.run("pgrep -x -r R,S,D restic").status === 1);
    t.notRegex(disks.image.must("cat /proc/mounts"), /fuse/);
    disks.image.must(`${PROGRAM} due`);
    t.like(JSON.parse(disks.image.must(`${PROGRAM} status`)), { running: null, error: null });
    t.is(snapshots().length, 2);
    now();
    t.deepEqual(restored(newest()), digests());
  });

test.serial(
  "a server whose backup fails keeps its last one, and is named when it is overdue",
  (t) => {
    const [before, other] = [digests(), disks.volume("other")];
    disks.python(
      `write(volumes, "volume-${data}", (0, 10)); write(volumes, "volume-${other}", (0, 10))`,
    );
    disks.cloud.servers[web]!["OS-EXT-STS:task_state"] = "migrating";
    const lvm = disks.record("on\tlvm", { "os-vol-host-attr:host": "vol1@lvm#lvm" });
    disks.save();
    t.like(tryNow(), { status: 1 });
    t.deepEqual(Object.keys(index().at(-1)!.items).sort(), [web, other].sort());
    t.deepEqual(restored(newest()), before);
    t.regex(tryNow(lvm).output, /isn't in Ceph/);
    t.regex(tryNow("wbe").output, /^wbe: there is no such server/);

    const later = `cd /usr/local/lib/openstack-ha/server-backup; ${PROGRAM} status | python3 -c '
import json, schedule, sys, time
for line in schedule.notices(json.load(open("/etc/openstack-ha/server-backup/job.json")), json.load(sys.stdin), time.time() + 37 * 3600): print(*line)'`;
    t.regex(
      disks.image.must(later),
      /the backup of the server web of shop is overdue \(last: 37 h ago\): it was busy \(migrating\)/,
    );
    const notices = disks.image.must(`${PROGRAM} notices`);
    t.regex(notices, /^attention\tunprotected\tthe volume on lvm of shop gets no backup/m);
    t.notRegex(notices, /is overdue/);

    disks.cloud.servers[web]!["OS-EXT-STS:task_state"] = null;
    for (const id of [lvm, other]) disks.cloud.volumes[id]!.metadata = { "Backup-Policy": " None" };
    disks.save();
    now();
    t.deepEqual(Object.keys(index().at(-1)!.items), [web]);
    t.is(snapshots().length, 2);
  },
);

test.serial("a restore in place that is killed holds up backups, until it is abandoned", (t) => {
  const before = digests();
  const wish = JSON.stringify({ backup: newest(), item: web, volumes: { [data]: data } });
  disks.image.must(`rbd snap create --no-progress volumes/volume-${data}@openstack-ha-restore`);
  disks.python(`write(volumes, "volume-${data}", (0, MIB))`);
  t.regex(tryNow().output, /web: failed: a restore of it is unfinished/);
  disks.image.must(`${PROGRAM} abandon`, wish);
  t.deepEqual(digests(), before);
  t.regex(now(), /web: backed up/);
});

test.serial("an encrypted volume opens with the key of the volume that it is restored to", (t) => {
  const [original, copy] = [
    disks.volume("secret"),
    disks.volume("copy", 1, { metadata: { backup_policy: "none" } }),
  ];
  const [old, key] = [disks.encrypt(original), disks.encrypt(copy)];
  disks.inside(original, old, "write -P 7 500M 1M");
  now("secret");
  t.notRegex(disks.image.must(`${PROGRAM} show ${newest()}`), new RegExp(old));
  t.regex(
    restore(newest(), original, { [original]: copies![0] }).output,
    /expected an encrypted volume/,
  );
  t.like(restore(newest(), original, { [original]: copy }), { status: 0 });
  t.notRegex(disks.inside(copy, key, "read -P 7 500M 1M"), /failed/);
});

test.serial(
  "old backups go by the policy, and those of a lost cloud of the same name stay",
  (t) => {
    const ofLostCloud = index().map(({ id }) => id);
    disks.image.must("rados -p volumes -N openstack-ha rm server-backup");
    disks.configure('if .policies then .policies.nightly.keep = ["--keep-last=1"] else . end');
    now("web");
    now("web");
    const last = newest();
    disks.image.must(`${PROGRAM} check`);
    t.deepEqual(
      index().map(({ id }) => id),
      [...ofLostCloud, last],
    );
    t.deepEqual(restored(last), digests());
    disks.image.must(`${PROGRAM} sweep; ${RESTIC} check --read-data`);
    t.deepEqual(snapshots(), []);
  },
);
