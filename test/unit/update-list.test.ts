import test from "ava";
import { listLines, type Locks, updateList } from "../../cli/operations/update-list";
import { parseLock } from "../../components/config/release";
import { parseRecord } from "../../components/config/update-record";

// What `update --list` makes of the hosts' answers and of lock files. test/daemons/lock.test.ts runs the command.

const RECORD = parseRecord(`format: 2
snapshot: 20261201T000000Z
groups:
  - hosts: [ctl1, ctl2]
    reboot: false
    restarts: [haproxy]
    packages:
      glance-api: {from: 1-1, to: 1-2, closes: [CVE-2099-1]}
      python3-glance: {from: 1-1, to: 1-2, replaced: [CVE-2099-1]}
      haproxy: {from: 3-1, to: 3-2, closes: [CVE-2099-2, CVE-2099-3]}
  - hosts: [cmp1]
    reboot: true
    restarts: []
    packages:
      haproxy: {from: 3-1, to: 3-2, closes: [CVE-2099-2, CVE-2099-3]}
      linux-image-9: {to: 9-1}`);

const lock = (pins: string, ...comments: string[]): string =>
  [
    "# OpenStack 2026.1",
    ...comments,
    ...pins.split(" ").map((pin) => `${pin} --hash=sha256:${"0".repeat(64)}`),
  ].join("\n");

const locks = (...comments: string[]): Locks => ({
  now: parseLock(lock("heat==1.0 nova==1.0")),
  open: {
    isChecked: true,
    advisories: [
      { package: "heat", name: "CVE-2099-4" },
      { package: "nova", name: "CVE-2099-5" },
      { package: "nova", name: "CVE-2099-55" },
    ],
  },
  next: lock("heat==1.0 nova==1.1", ...comments),
});

test("the list has each package, and what the update does to each advisory", (t) => {
  const list = updateList(RECORD, locks("# Open: nova 1.1 has CVE-2099-55"));
  t.is(
    listLines(list).join("\n"),
    `ctl1, ctl2: 3 packages
  glance-api 1-1 -> 1-2
  python3-glance 1-1 -> 1-2
  haproxy 3-1 -> 3-2
  restarts: haproxy
cmp1: 2 packages
  haproxy 3-1 -> 3-2
  linux-image-9 none -> 9-1
  reboots
OpenStack 2026.1: 1 package
  nova 1.0 -> 1.1
  restarts: all its services

package         version  after the update  open advisories
--------------  -------  ----------------  ----------------------
heat            1.0      open              CVE-2099-4
nova            1.0      closed            CVE-2099-5
nova            1.0      open              CVE-2099-55
glance-api      1-1      may stay open     CVE-2099-1
python3-glance  1-1      may stay open     CVE-2099-1
haproxy         3-1      closed            CVE-2099-2, CVE-2099-3`,
  );
});

test("a version that PyPI has not answered for closes nothing", (t) => {
  const list = updateList(undefined, locks("# Not checked against advisories."));
  t.deepEqual(
    list.advisories.map(({ closedByUpdate }) => closedByUpdate),
    [false, null, null],
  );
  t.deepEqual(listLines(list).slice(-2), [
    "PyPI's advisories were not checked.",
    "Debian's packages were not checked.",
  ]);
});

test("a cloud that is up to date says so", (t) => {
  const list = updateList({ ...RECORD, groups: [] });
  t.like(list, { openstack: null, advisories: [] });
  t.deepEqual(listLines(list), ["There is nothing to update.", "", "No open advisory is known."]);
});
