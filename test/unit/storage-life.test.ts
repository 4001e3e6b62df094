import test from "ava";
import { diskReplacement } from "../../cli/operations/replace-disk";
import type { OpenStack } from "../../components/access/openstack";
import type { Cloud } from "../../components/config";
import { removalObjections } from "../../components/guards/dead-hosts";
import { hostLife, type KnownHost } from "../../components/guards/host-life";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";
import { filesOn } from "./support/rendered";

// Changes of storage hosts, their disks and racks, as far as the plan decides them.

const STO4 = { name: "sto4", roles: ["storage"], id: 44, failureDomain: "rack1" };

/** Four storage hosts in three racks. @param changes Options of hosts by name. Null removes the host. */
function options(changes: Record<string, object | null> = {}, ceph: object = {}): Options {
  const given = readStackFile("Pulumi.segregated.yaml");
  const hosts = [...(given.hosts as { name: string }[]), STO4]
    .filter(({ name }) => changes[name] !== null)
    .map((host) => ({ ...host, ...changes[host.name] }));
  return { ...given, ceph, hosts };
}

const cloud = (...args: Parameters<typeof options>): Cloud => parsedCloud(options(...args), "dev");
const DRAINED = { state: "drained" };
const RACKS = { failureDomain: "rack" };

test("two storage hosts can be reinstalled at once", (t) => {
  const lost = { rebuild: 2 };
  t.deepEqual(hostLife(cloud().hosts, cloud({ sto1: lost, sto2: lost })).refusals, []);
});

test("a storage or compute host is removed when it is drained or absent, and not before", (t) => {
  for (const name of ["sto1", "cmp2"]) {
    const refusals = (known: readonly KnownHost[]): string =>
      hostLife(known, cloud({ [name]: null })).refusals.join();
    const absent = cloud({ [name]: { state: "absent" } }).hosts;
    t.regex(refusals(cloud().hosts), /before it is drained.*state: absent/);
    t.is(refusals(cloud({ [name]: DRAINED }).hosts), "");
    t.is(refusals(absent), "");
    t.regex(refusals(absent.map((host) => ({ ...host, protect: true }))), /put it back/);
  }
});

test("a dead compute host with servers is removed only if it is forced down", async (t) => {
  const dead = cloud().hosts.find(({ name }) => name === "cmp2")!;
  const reasons = async (servers: object[], isDown: boolean): Promise<string> => {
    const lists: Record<string, object[]> = { servers, services: [{ forced_down: isDown }] };
    const nova = {
      get: (_type: string, _path: string, key: string) => Promise.resolve(lists[key]),
    };
    const login = (): Promise<OpenStack> => Promise.resolve(nova as unknown as OpenStack);
    return (await removalObjections(cloud({ cmp2: null }), dead, login)).join();
  };
  t.is(await reasons([], false), "");
  t.regex(await reasons([{}], false), /1 server on cmp2.*--down cmp2/);
  t.is(await reasons([{}], true), "");
});

test("copies that would have no place are refused", (t) => {
  t.throws(() => cloud({ sto1: DRAINED, sto2: DRAINED }), {
    message: /3 or more active storage hosts/,
  });
  t.throws(() => cloud({ sto2: DRAINED }, RACKS), { message: /they are in rack1, rack3/ });
  t.notThrows(() => cloud({ sto1: DRAINED }, RACKS));
});

test("only the option moves hosts into racks, and the preview names them", (t) => {
  t.deepEqual(hostLife(cloud().hosts, cloud({ sto4: { failureDomain: "rack2" } })).lines, []);
  t.is(
    hostLife(cloud().hosts, cloud({}, RACKS)).lines[3],
    "sto4 moves to the rack rack1 in Ceph, which moves data",
  );
});

test("replace-disk changes the path, or counts a new disk at the old one", (t) => {
  const host = { ...cloud().hosts.at(-1)!, disks: ["/dev/a", "/dev/b"] };
  t.deepEqual(diskReplacement(host, "/dev/a", "/dev/c"), [
    ["replacedDisks", 1],
    ["disks", ["/dev/c", "/dev/b"]],
  ]);
  t.deepEqual(diskReplacement(host, "/dev/a"), [["replacedDisks", 1]]);
  t.throws(() => diskReplacement(host, "/dev/c"), { message: /choose from \/dev\/a, \/dev\/b/ });
  t.throws(() => diskReplacement(cloud().hosts[0]!, undefined), { message: /no Ceph disks/ });
});

test.serial("a storage host counts as drained once its data has moved", async (t) => {
  const plan = await planOf(
    options({ sto1: DRAINED, cmp2: { state: "absent" }, ctl3: { state: "absent" } }),
  );
  t.true(plan.named("host-sto1").dependsOn.includes("ceph-start-sto1"));
  t.true(plan.named("ceph-start-sto1").dependsOn.includes("ceph-start-sto4"));
  t.deepEqual(
    ["sto1", "cmp2", "ctl3"].map((name) => plan.named(`host-${name}`).protect),
    [false, false, true],
  );
});

test.serial("without fastFailover Ceph has its own time limits", async (t) => {
  const files = filesOn(await planOf(options({}, { fastFailover: false })), "sto1");
  t.notRegex(
    files.get("/etc/ceph/ceph.conf")!.content,
    /objecter_timeout|mon_client_ping|osd_mon_report/,
  );
});
