import test from "ava";
import type { Cloud } from "../../components/config";
import { hostLife, knownHosts, type KnownHost } from "../../components/guards/host-life";
import type { ResourceState } from "../../plan/plan";
import { parsedCloud, readStackFile, set, type Options } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { inspect, planOf, stepsOf } from "./support/plan";

// What a changed list of hosts means, what is refused, and what the program makes of it.

function changed(change: (options: Options) => void): Options {
  const options = structuredClone(development.options);
  change(options);
  return options;
}

const cloudOf = (options: Options): Cloud => parsedCloud(options, "dev");
const dev = cloudOf(development.options);
const known: readonly KnownHost[] = dev.hosts.map(({ id, name, roles, rebuild, state }) => ({
  id,
  name,
  roles,
  rebuild,
  state,
}));

const without = (name: string): Options =>
  changed((options) => {
    options.hosts = (options.hosts as { name: string }[]).filter((host) => host.name !== name);
  });

test("another number of a host that is deployed is refused; a state that knows none is not", (t) => {
  const { refusals } = hostLife(
    known.map((host) => (host.name === "cmp1" ? { ...host, id: 31 } : host)),
    dev,
  );
  t.is(refusals.length, 1);
  t.regex(
    refusals[0]!,
    /^hosts: cmp1 was deployed with id 31, and now has 21\. .* Fix: set id to 31$/,
  );
  const earlier = known.map(({ id: _, ...host }): KnownHost => host);
  t.deepEqual(hostLife(earlier, dev).refusals, []);
});

test("all gateways at once are refused, and one is told with who carries its addresses", (t) => {
  const apart = parsedCloud(readStackFile("Pulumi.segregated.yaml"), "segregated");
  const before = apart.hosts.map(({ id, name, roles, state }): KnownHost => ({
    id,
    name,
    roles,
    state,
    rebuild: 0,
  }));
  const rebuild = (...names: string[]): Cloud => ({
    ...apart,
    hosts: apart.hosts.map((host) => ({ ...host, rebuild: names.includes(host.name) ? 1 : 0 })),
  });
  const one = hostLife(before, rebuild("net1"));
  t.deepEqual(one.refusals, []);
  t.regex(one.lines.join(), /gateways: net2 carries floating IPs and routers until/);
  const { refusals } = hostLife(before, rebuild("net1", "net2"));
  t.is(refusals.length, 1);
  t.regex(refusals[0]!, /^net1 and net2 are all hosts with the role network: /);
});

test("the same hosts are nothing to tell, and neither is a stack that was never deployed", (t) => {
  t.deepEqual(hostLife(known, dev), { lines: [], refusals: [], rebuilt: [], departing: [] });
  t.deepEqual(hostLife([], dev), { lines: [], refusals: [], rebuilt: [], departing: [] });
});

test("a new compute host is told, and restarts nothing", (t) => {
  const { lines, refusals } = hostLife(
    known.filter(({ name }) => name !== "cmp2"),
    dev,
  );
  t.deepEqual(lines, ["cmp2 is new (compute)"]);
  t.deepEqual(refusals, []);
});

test("a compute host goes in two steps, and not in one", (t) => {
  const drained = changed((options) => {
    set(options, "hosts[4].state", "drained");
  });
  t.deepEqual(hostLife(known, cloudOf(drained)), {
    lines: ["cmp2 will be drained: its servers (VMs) move to cmp1, then its services stop"],
    refusals: [],
    rebuilt: [],
    departing: [],
  });
  const absent = changed((options) => {
    set(options, "hosts[4].state", "absent");
  });
  t.deepEqual(hostLife(known, cloudOf(absent)).lines, [
    "cmp2 is absent: it is left out until it is back",
  ]);
  const gone = cloudOf(without("cmp2"));
  t.regex(
    hostLife(known, gone).refusals.join(),
    /cmp2 can't be removed before it is drained: .* host drain cmp2/,
  );
  const afterwards = known.map((host): KnownHost =>
    host.name === "cmp2" ? { ...host, state: "drained" } : host,
  );
  t.deepEqual(hostLife(afterwards, gone).refusals, []);
  t.regex(hostLife(afterwards, gone).lines.join(), /cmp2 is removed/);
  t.regex(hostLife(afterwards, dev).lines.join(), /cmp2 will be in service again/);
});

test("a controller that is not in the list any more is refused", (t) => {
  // Two go, for an even number would not get here.
  const more = [...known, ...["ctl4", "ctl5"].map((name): KnownHost => ({ ...known[0]!, name }))];
  const { refusals } = hostLife(more, dev);
  t.is(refusals.length, 2);
  t.regex(refusals[0]!, /ctl4 .*can't be removed .*host retire ctl4/);
});

test("a role that leaves a host is refused; one that comes is told, and refused where the disk is made for the others", (t) => {
  const moved = changed((options) => {
    set(options, "hosts[2].roles", ["controller", "network"]);
    set(options, "hosts[4].roles", ["compute", "storage"]);
  });
  const cloud = cloudOf(moved);
  const [lost, gained] = hostLife(known, cloud).refusals;
  t.regex(lost ?? "", /^hosts: ctl3 can't lose the role storage .*host retire ctl3 storage/);
  t.regex(gained ?? "", /^hosts: cmp2 can't get the role storage, .*Fix: add a new host$/);
  const { lines, refusals } = hostLife(known, { ...cloud, backend: "inventory" });
  t.deepEqual(refusals, [lost]);
  t.deepEqual(lines, ["cmp2 gets the role storage. It joins the clusters of the others"]);
});

test("reinstalling one controller shows what is left; two at once are refused, and so is a lower rebuild", (t) => {
  const one = changed((options) => {
    set(options, "hosts[1].rebuild", 2);
  });
  const { lines, refusals, rebuilt } = hostLife(known, cloudOf(one));
  t.deepEqual(refusals, []);
  t.deepEqual(
    rebuilt.map(({ name }) => name),
    ["ctl2"],
  );
  t.deepEqual(lines, [
    "ctl2 is reinstalled: the data on its system disk is lost; " +
      "quorum: 2 of 3 controllers are left until it is back (ctl1, ctl3), and if one more fails, the cloud stops; " +
      "data: it adopts the OSDs on its Ceph disks; " +
      "gateways: ctl1, ctl3 carry floating IPs and routers until it is back",
  ]);
  set(one, "hosts[2].rebuild", 2);
  t.regex(
    hostLife(known, cloudOf(one)).refusals.join(),
    /ctl2 and ctl3 can't be reinstalled or added at the same time/,
  );
  const done = known.map((host) => (host.name === "ctl2" ? { ...host, rebuild: 2 } : host));
  t.regex(hostLife(done, dev).refusals.join(), /ctl2 has rebuild 1, but 2 is done already/);
});

test("hosts are read from the state that the program leaves", (t) => {
  const member = (name: string, outputs?: Record<string, unknown>): ResourceState => ({
    urn: `urn:pulumi:dev::openstack-ha::openstack-ha:hosts:Member::host-${name}`,
    type: "openstack-ha:hosts:Member",
    ...(outputs ? { outputs } : {}),
  });
  const record = { roles: ["compute"], rebuild: 1, state: "active" };
  t.deepEqual(knownHosts([member("cmp1", record), member("cmp2")]), [{ ...record, name: "cmp1" }]);
});

test.serial(
  "a drained host has no step but those that drain it, and counts as drained after them",
  async (t) => {
    const options = changed((each) => {
      set(each, "hosts[4].state", "drained");
    });
    const plan = await planOf(options);
    const services = new Set(
      stepsOf(plan)
        .filter(({ document }) => document.step.host === "cmp2")
        .map(({ document }) => document.step.service),
    );
    t.deepEqual([...services].sort(), [
      "after-fencing",
      "base",
      "ceph-client",
      "housekeeping",
      "nova-compute",
      "release",
      "watchdog",
    ]);
    const after = (name: string, other: string): boolean =>
      plan.named(name).dependsOn.includes(other);
    t.true(after("nova-drain-ctl1", "nova-compute-start-cmp1"), "servers may go there");
    t.true(after("nova-compute-drain-cmp2", "nova-drain-ctl1"));
    t.true(after("nova-evacuate-ctl1", "nova-compute-drain-cmp2"));
    t.true(after("host-cmp2", "nova-evacuate-ctl1"));
    t.false(plan.named("host-cmp2").protect);
    t.true(plan.named("host-cmp1").protect);
    t.true(plan.named("host-ctl1").protect);
    // Images belong to roles, so they are not baked again.
    const images = await planOf(development.options);
    t.deepEqual(plan.named("lab-image-compute").inputs, images.named("lab-image-compute").inputs);
  },
);

test.serial("a drained host gets no administrator's password", async (t) => {
  const options = changed((each) => {
    set(each, "security.tls", "required");
    set(each, "hosts[4].state", "drained");
  });
  const plan = await planOf(options);
  const secrets = (host: string): string[] =>
    Object.keys(
      JSON.parse(
        inspect(plan.named(`base-secrets-${host}`).inputs.stdin).value as string,
      ) as object,
    );
  t.true(secrets("cmp2").includes("nova-compute"));
  t.false(secrets("cmp2").includes("nova"));
  t.true(secrets("ctl1").includes("nova"));
});

test.serial("reinstalling a host recreates what is on its disks, and nothing else", async (t) => {
  const options = changed((each) => {
    set(each, "hosts[1].rebuild", 2);
  });
  const plan = await planOf(options);
  const former = new Map(
    (await planOf(development.options)).resources.map((each) => [each.name, each]),
  );
  const remade = plan.resources.filter(
    ({ name, replacementTrigger }) => replacementTrigger !== former.get(name)?.replacementTrigger,
  );
  t.true(remade.length > 40);
  t.true(remade.every(({ name }) => name.endsWith("-ctl2")));
  t.true(remade.some(({ name }) => name === "base-secrets-ctl2"));
  t.true(plan.named("lab-host-ctl2").deleteBeforeReplace);
  for (const { name, inputs } of plan.resources)
    t.deepEqual(inputs, former.get(name)?.inputs, name);
  // The engine takes a trigger that was not there before for none.
  for (const { name, type, replacementTrigger } of former.values())
    if (type.startsWith("command:") && /-(?:ctl|cmp)\d$/.test(name))
      t.is(replacementTrigger ?? "kept", name.startsWith("lab-disk-") ? "kept" : 1, name);
});
