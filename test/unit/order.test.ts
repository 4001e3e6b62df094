import test from "ava";
import { readStackFile } from "../fixtures/config/fixtures";
import { alone, development, five, type SnapshotCloud } from "./support/clouds";
import { waitsFor } from "./support/order";
import { planOf, type Planned, stepsOf } from "./support/plan";

// Which step waits for which.

let dev: Planned;
let north: Planned;
let solo: Planned;

test.before(async () => {
  dev = await planOf(development.options);
  north = await planOf(five.options, { stack: five.stack });
  solo = await planOf(alone.options, { stack: alone.stack });
});

const planned = (): readonly (readonly [Planned, SnapshotCloud])[] => [
  [dev, development],
  [north, five],
  [solo, alone],
];
const plans = (): readonly Planned[] => planned().map(([plan]) => plan);
/** Those of clouds that run servers. */
const computePlans = (): readonly Planned[] => [dev, north];

/** Whether the first has to be there before the second. */
function before(plan: Planned, first: string, second: string): boolean {
  return waitsFor(plan, second).has(first);
}

function hosts(plan: Planned, service: string): string[] {
  return [
    ...new Set(
      stepsOf(plan)
        .filter(({ document }) => document.step.service === service)
        .map(({ document }) => document.step.host),
    ),
  ];
}

test("on each host a service is installed, then configured, then started", (t) => {
  for (const plan of plans()) {
    const names = new Set(plan.resources.map(({ name }) => name));
    for (const { resource, document } of stepsOf(plan)) {
      const { service, stage, host } = document.step;
      const earlier = {
        install: [],
        configure: ["install"],
        bootstrap: ["configure"],
        start: ["configure"],
        verify: ["configure", "start"],
      };
      for (const each of (earlier as Record<string, string[]>)[stage] ?? []) {
        const name = `${service}-${each}-${host}`;
        if (names.has(name))
          t.true(before(plan, name, resource.name), `${name} before ${resource.name}`);
      }
    }
  }
});

test("Pacemaker is told to run HAProxy and Galera when both are configured on every controller", (t) => {
  for (const plan of plans()) {
    for (const host of hosts(plan, "pacemaker")) {
      for (const other of hosts(plan, "pacemaker")) {
        for (const service of ["haproxy", "mariadb"]) {
          t.true(
            plan
              .named(`pacemaker-bootstrap-${host}`)
              .dependsOn.includes(`${service}-configure-${other}`),
          );
        }
      }
      t.true(before(plan, `pacemaker-start-${host}`, `pacemaker-bootstrap-${host}`));
      for (const service of ["haproxy", "mariadb"]) {
        t.true(before(plan, `pacemaker-bootstrap-${host}`, `${service}-start-${host}`));
      }
    }
  }
});

test("a service's database is there before its bootstrap, and its bootstrap before its start", (t) => {
  for (const plan of computePlans()) {
    const services = stepsOf(plan)
      .filter(({ document: { params } }) => params?.release)
      .map(({ document: { step } }) => step.service);
    t.true(services.includes("keystone"));
    for (const service of new Set(services)) {
      const on = hosts(plan, service);
      t.deepEqual(on, hosts(plan, "mariadb"));
      for (const host of on) {
        const bootstrap = plan.named(`${service}-bootstrap-${host}`);
        t.true(bootstrap.dependsOn.includes(`mariadb-start-${host}`), bootstrap.name);
        t.true(bootstrap.dependsOn.includes(`${service}-configure-${host}`), bootstrap.name);
        const start = plan.named(`${service}-start-${host}`);
        t.true(start.dependsOn.includes(bootstrap.name), start.name);
      }
    }
  }
});

test("a client of Ceph waits until Ceph answers on the host, and for its own key", (t) => {
  for (const plan of computePlans()) {
    for (const service of ["cinder", "glance", "nova-compute"]) {
      for (const host of hosts(plan, service)) {
        const { dependsOn } = plan.named(`${service}-start-${host}`);
        t.true(dependsOn.includes(`ceph-client-verify-${host}`), `${service} on ${host}`);
      }
    }
    for (const host of hosts(plan, "ceph-client")) {
      for (const other of hosts(plan, "ceph")) {
        t.true(before(plan, `ceph-start-${other}`, `ceph-client-verify-${host}`));
      }
    }
    // ceph.conf is the clients' too, and Ceph's daemons read it.
    for (const host of hosts(plan, "ceph")) {
      t.true(before(plan, `ceph-client-configure-${host}`, `ceph-bootstrap-${host}`));
    }
  }
});

test("servers' packets are switched before anything that servers need starts on their host", (t) => {
  for (const plan of computePlans()) {
    for (const service of ["neutron-metadata", "nova-compute"]) {
      for (const host of hosts(plan, service)) {
        const { dependsOn } = plan.named(`${service}-start-${host}`);
        t.true(dependsOn.includes(`ovn-chassis-start-${host}`), `${service} on ${host}`);
      }
    }
  }
});

test("content is made when every API that it is made through works on every controller", (t) => {
  const content = dev.resources.filter(
    ({ parent, type }) => parent === "content" && type.startsWith("openstack:"),
  );
  t.true(content.length > 10);
  for (const { name } of content) {
    for (const service of ["glance", "nova", "neutron", "cinder"]) {
      for (const host of hosts(dev, service)) {
        t.true(before(dev, `${service}-start-${host}`, name), `${service} before ${name}`);
      }
    }
  }
  // An image's file is there before it is sent.
  t.true(dev.named("content-image-test").dependsOn.includes("content-guest"));
});

test("a service starts when its account and its endpoints are registered, and the accounts that it uses", (t) => {
  const uses: Readonly<Record<string, readonly string[]>> = {
    cinder: ["cinder"],
    glance: ["glance"],
    neutron: ["neutron", "nova"],
    nova: ["nova", "placement"],
    placement: ["placement"],
    // By what they wait for.
    "neutron-metadata": ["nova", "placement"],
    "nova-compute": ["neutron", "nova", "placement"],
  };
  for (const plan of computePlans()) {
    for (const [service, accounts] of Object.entries(uses)) {
      for (const host of hosts(plan, service)) {
        for (const account of accounts) {
          for (const each of [
            `registration-endpoint-${account}-internal`,
            `registration-endpoint-${account}-public`,
            ...(["cinder", "nova"].includes(account) ? [`registration-role-${account}-admin`] : []),
            `registration-role-${account}-service`,
          ]) {
            t.true(before(plan, each, `${service}-start-${host}`), `${each} before ${service}`);
          }
        }
      }
    }
  }
});

test("a service is checked for alerts only once it has started, and Prometheus starts last", (t) => {
  const starts = stepsOf(north).filter(({ document: { step } }) => step.stage === "start");
  const watched = starts.filter(({ document: { step } }) =>
    ["ceph", "cinder", "horizon", "neutron-metadata", "nova-compute"].includes(step.service),
  );
  t.true(watched.length > 10);
  for (const { resource, document } of watched) {
    const checks = `exporters-start-${document.step.host}`;
    t.true(before(north, resource.name, checks), resource.name);
    t.true(before(north, checks, "prometheus-start-alpha"), checks);
  }
});

test("hosts do not wait for each other to be installed", (t) => {
  for (const { resource, document } of stepsOf(north)) {
    if (document.step.stage !== "install") continue;
    const others = [...waitsFor(north, resource.name)].filter((name) =>
      stepsOf(north).some(
        (step) => step.resource.name === name && step.document.step.host !== document.step.host,
      ),
    );
    t.deepEqual(others, [], resource.name);
  }
});

test.serial("the stack with each role on hosts of its own can be planned", async (t) => {
  const apart = await planOf(readStackFile("Pulumi.segregated.yaml"), { stack: "segregated" });
  t.deepEqual(hosts(apart, "ovn-chassis"), ["cmp1", "cmp2", "net1", "net2"]);
  t.deepEqual(hosts(apart, "ceph"), ["sto1", "sto2", "sto3"]);
  t.deepEqual(hosts(apart, "nova"), ["ctl1", "ctl2", "ctl3"]);
});
