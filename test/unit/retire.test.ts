import test from "ava";
import type { Cloud } from "../../components/config";
import { isEmptied, leavesCeph } from "../../components/config/storage";
import { servicesOf } from "../../components/core/catalogue";
import { leaveTask } from "../../components/procedures/depart";
import { hostLife } from "../../components/guards/host-life";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";
import { documentsOn } from "./support/rendered";

// A host gives up roles. The scenario retire does it to a cloud.

const ALL = ["controller", "compute", "network", "storage"];

/** A lab of five hosts with all roles. @param changes By the host's number. Null leaves it out. */
function options(changes: Record<number, Options | null> = {}): Options {
  const hosts = [1, 2, 3, 4, 5].flatMap((n) =>
    changes[n] === null ? [] : { name: `ctl${n}`, id: 10 + n, roles: ALL, ...changes[n] },
  );
  return { ...readStackFile("Pulumi.dev.yaml"), hosts };
}
const lab = (changes?: Parameters<typeof options>[0]): Cloud =>
  parsedCloud(options(changes), "dev");
const refusals = (before: Cloud, now: Cloud): string =>
  hostLife(before.hosts, now).refusals.join("\n");

test("controllers leave in two steps: they retire, and then their entries go", (t) => {
  const retired = lab({ 4: { retired: ALL }, 5: { retired: ALL } });
  const { departing, lines } = hostLife(lab().hosts, retired);
  t.deepEqual(
    departing.map(({ host, roles }) => `${host.name} ${roles.join()}`),
    ["ctl4 controller,network", "ctl5 controller,network"],
  );
  t.regex(
    lines.join("\n"),
    /ctl4 will be drained: .* Ceph moves its data[^]*ctl4 gives up the role controller, network: it leaves the clusters of ctl1, ctl2, ctl3/,
  );
  t.is(refusals(lab(), retired), "");
  t.like(hostLife(retired.hosts, retired), { departing: [], lines: [] });
  const three = lab({ 4: null, 5: null });
  t.is(refusals(retired, three), "");
  t.regex(refusals(lab(), three), /ctl4 .* can't be removed .* host retire ctl4/);
  t.is(refusals(retired, lab()), "");
});

test("the controllers that stay have to be a majority, without new ones", (t) => {
  const one = { retired: ["controller"] };
  t.throws(() => lab({ 3: one, 4: one, 5: one }), {
    message: /expected 3 or more hosts with the role controller, got 2/,
  });
  t.regex(
    refusals(lab(), lab({ 1: { state: "absent" }, 4: one, 5: one })),
    /2 of 5 controllers would run, which is no majority/,
  );
  t.regex(
    refusals(lab({ 4: null, 5: null }), lab({ 3: one, 5: null })),
    /ctl3 can't retire while ctl4 joins/,
  );
  t.regex(
    refusals(lab(), lab({ 5: { roles: ["compute"] } })),
    /host retire ctl5 controller network storage/,
  );
});

test("a host that keeps its data can't be removed, whatever else it has given up", (t) => {
  const keeps = lab({ 5: { retired: ["controller", "network", "compute"] } });
  t.deepEqual(
    [keeps.hosts[4]!].flatMap((host) => [host.state, leavesCeph(host), isEmptied(host)]),
    ["drained", false, false],
  );
  t.regex(refusals(keeps, lab({ 5: null })), /ctl5 .* can't be removed/);
  const storage = lab({ 5: { retired: ["storage"] } });
  t.like(storage.hosts[4], { state: "active", roles: ALL });
  t.deepEqual(hostLife(lab().hosts, storage).lines, [
    "ctl5 gives up the role storage: Ceph moves its data to ctl1, ctl2, ctl3, ctl4",
  ]);
});

test.serial(
  "a former controller loses that role's units and files, and keeps those of its servers",
  async (t) => {
    const changes = { 5: { retired: ["controller"] } };
    const [before, now] = [
      await planOf(options(), { stack: "dev" }),
      await planOf(options(changes), { stack: "dev" }),
    ];
    const cloud = lab(changes);
    const gone = servicesOf(cloud, { roles: ["controller"] }).filter(
      (each) => !servicesOf(cloud, cloud.hosts[4]!).includes(each),
    );
    const { params } = leaveTask(
      { name: "ctl5" },
      gone,
      documentsOn(before, "ctl5"),
      documentsOn(now, "ctl5"),
    );
    const { files, first, units } = params as Record<"files" | "first" | "units", string[]>;
    t.deepEqual(first.slice(-2), ["pacemaker.service", "corosync.service"]);
    t.true(first.includes("keystone.service"));
    for (const unit of first.slice(0, -2)) t.true(units.includes(unit), unit);
    for (const unit of [
      "rabbitmq-server.service",
      "nova-api.service",
      "openstack-ha-instances.service",
      "openstack-job-purge.timer",
    ])
      t.true(units.includes(unit), `${unit} in ${units.join()}`);
    t.deepEqual(
      units.filter((each) =>
        /compute|libvirt|ceph|ovn-controller|ovn-host|openvswitch|ssh|network/.test(each),
      ),
      [],
    );
    t.true(files.includes("/etc/keystone/keystone.conf"));
    t.deepEqual(
      files.filter((each) => /^\/etc\/(hosts|libvirt|ceph\/ceph\.conf)/.test(each)),
      [],
    );
    t.notRegex(
      JSON.stringify(
        documentsOn(now, "ctl1").filter(({ step }) =>
          /pacemaker|mariadb|rabbitmq/.test(step.service),
        ),
      ),
      /ctl5/,
    );
  },
);

test.serial("each gateway sends with a MAC address of its own", async (t) => {
  const plan = await planOf(options(), { stack: "dev" });
  const addresses = ["ctl1", "ctl2"].map(
    (host) =>
      /ovn-chassis-mac-mappings=external:([\w:]{17})/.exec(
        JSON.stringify(documentsOn(plan, host)),
      )?.[1],
  );
  t.is(new Set(addresses.filter(Boolean)).size, 2);
});
