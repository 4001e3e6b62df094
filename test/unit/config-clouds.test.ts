import test from "ava";
import fc from "fast-check";
import {
  ConfigError,
  configurationOf,
  hostsWith,
  type NetworkName,
  resolveSource,
} from "../../components/config";
import { BUILT_IN } from "../../components/services";
import {
  type Options,
  parsedCloud,
  readStackFile,
  set,
  validOptions,
} from "../fixtures/config/fixtures";
import { validCloud } from "./support/valid-cloud";

// Whole configurations: what valid ones become, and mistakes that are found in any of them.

function mistakesIn(options: Options): readonly string[] {
  try {
    parsedCloud(options, "dev");
    return [];
  } catch (error) {
    if (error instanceof ConfigError) return error.lines;
    throw error;
  }
}

test("the five-host cloud is understood", (t) => {
  const cloud = parsedCloud(validOptions(), "dev");
  t.is(cloud.region, "RegionTwo");
  t.deepEqual(
    cloud.hosts.map(({ name, id, roles, failureDomain }) => ({ name, id, roles, failureDomain })),
    [
      { name: "ctl1", id: 11, roles: ["controller", "storage"], failureDomain: "rack1" },
      { name: "ctl2", id: 12, roles: ["controller", "storage"], failureDomain: "rack2" },
      { name: "ctl3", id: 13, roles: ["controller", "network"], failureDomain: "rack3" },
      { name: "cmp1", id: 21, roles: ["compute"], failureDomain: "rack1" },
      { name: "net1", id: 31, roles: ["network", "storage"], failureDomain: "rack2" },
    ],
  );
  t.deepEqual(cloud.hosts[4]!.addresses, {
    management: "10.77.0.31",
    tunnel: "10.77.1.31",
    storage: "10.77.2.31",
    external: "10.77.3.200",
    api: "10.77.3.200",
    replication: "10.77.2.31",
    migration: "10.77.0.31",
  });
  t.deepEqual(cloud.hosts[0]!.bmc, {
    protocol: "ipmi",
    address: "10.77.0.111",
    port: 623,
    user: "admin",
    cipher: 3,
    ownPassword: false,
  });
  t.deepEqual(cloud.networks.tunnel, {
    cidr: "10.77.1.0/24",
    prefix: 24,
    mtu: 9000,
    vlan: 101,
  });
  t.deepEqual(cloud.vips, { internal: "10.77.0.10", public: "10.77.3.10" });
  t.is(cloud.haproxy.serverTimeout, "90s");
  t.deepEqual(cloud.keystone.fernet, { version: 4, maxActiveKeys: 5 });
  t.deepEqual(cloud.secretVersions, { "keystone-db": 2, "ssh-host-ctl1": 3 });
  t.deepEqual(
    hostsWith(cloud, "network").map(({ name }) => name),
    ["ctl3", "net1"],
  );
  t.deepEqual(cloud.content.floatingPool, { start: "10.77.3.100", end: "10.77.3.199" });
});

const example = (): Options => readStackFile("Pulumi.production.example.yaml");

test("the production example is valid, and says what follows from it", (t) => {
  const cloud = parsedCloud(example(), "production");
  const [ctl1] = cloud.hosts;
  t.deepEqual(ctl1!.bmc, {
    protocol: "ipmi",
    address: "10.20.9.11",
    port: 623,
    user: "fence",
    cipher: 17,
    ownPassword: false,
  });
  t.like(ctl1!.ssh, { address: "10.20.0.11", port: 22, user: "deploy" });
  t.deepEqual(ctl1!.ports.tunnel, { name: "bond0.120" });
  t.is(ctl1!.ports.management?.mac, "02:00:00:00:0b:01");
  t.is(cloud.hosts.find(({ name }) => name === "sto2")!.disks.length, 2);
});

test("network and storage are whichever hosts': controllers, compute hosts, or hosts of their own", (t) => {
  const options = validOptions();
  const host = (name: string, id: number, ...roles: string[]): object => ({ name, id, roles });
  const controllers = ["ctl1", "ctl2", "ctl3"];
  set(options, "secretVersions", {});
  for (const hosts of [
    [
      ...controllers.map((name, i) => host(name, 11 + i, "controller", "network", "storage")),
      host("cmp1", 21, "compute"),
    ],
    [
      ...controllers.map((name, i) => host(name, 11 + i, "controller")),
      ...[21, 22, 23].map((id) => host(`cmp${id}`, id, "compute", "network", "storage")),
    ],
    [
      ...controllers.map((name, i) => host(name, 11 + i, "controller")),
      host("cmp1", 21, "compute"),
      ...[31, 32].map((id) => host(`net${id}`, id, "network")),
      ...[41, 42, 43].map((id) => host(`sto${id}`, id, "storage")),
    ],
    controllers.map((name, i) => host(name, 11 + i, "controller")),
  ]) {
    set(options, "hosts", hosts);
    t.deepEqual(mistakesIn(options), []);
  }
});

test("the result cannot be changed, at any depth", (t) => {
  const cloud = parsedCloud(validOptions(), "dev");
  const walk = (value: unknown, path: string): void => {
    if (typeof value === "object" && value !== null) {
      t.true(Object.isFrozen(value), path);
      Object.entries(value).forEach(([key, inner]) => {
        walk(inner, `${path}.${key}`);
      });
    }
  };
  t.true(Object.isFrozen(cloud));
  walk(configurationOf(cloud), "cloud");
  t.throws(() => (cloud.hosts as unknown[]).push({}), { instanceOf: TypeError });
});

test("one bad host does not hide the mistakes of the others", (t) => {
  const options = validOptions();
  set(options, "hosts[0].roles", ["controler"]);
  set(options, "hosts[2].id", 12);
  t.deepEqual(mistakesIn(options), [
    'openstack-ha:hosts[0].roles[0]: "controler" is not a valid value. Fix: did you mean controller?',
    "openstack-ha:hosts[2].id: 12 is already used by host ctl2. Fix: give every host its own id",
  ]);
});

test("all mistakes are listed, those of form and those of meaning", (t) => {
  const options = validOptions();
  set(options, "hosts[1].id", 11);
  set(options, "vips.public", "10.77.9.20");
  set(options, "keystone.proceses", 3);
  set(options, "haproxy", { serverTimeout: "5" });
  set(options, "backend", "docker");
  t.deepEqual(
    mistakesIn(options)
      .map((line) => line.split(": ")[0]!)
      .sort(),
    [
      "openstack-ha:backend",
      "openstack-ha:haproxy.serverTimeout",
      "openstack-ha:hosts[1].id",
      "openstack-ha:keystone.proceses",
      "openstack-ha:vips.public",
    ],
  );
});

const anyCloud = validCloud(12);

function hostsOf(options: Options): { name: string; id: number; roles: string[] }[] {
  return options.hosts as never;
}

test("property: a doubled id is always found, alone, wherever it is", async (t) => {
  await fc.assert(
    fc.property(anyCloud, fc.nat(), fc.nat(), (options, a, b) => {
      const hosts = hostsOf(options);
      const first = a % hosts.length;
      const second = b % hosts.length;
      fc.pre(first < second);
      hosts[second]!.id = hosts[first]!.id;
      t.deepEqual(mistakesIn(options), [
        `openstack-ha:hosts[${second}].id: ${hosts[first]!.id} is already used by host ${hosts[first]!.name}. Fix: give every host its own id`,
      ]);
    }),
  );
});

test("property: a VIP on a host is always found", async (t) => {
  await fc.assert(
    fc.property(anyCloud, fc.nat(), fc.boolean(), (options, n, internal) => {
      const cloud = parsedCloud(options, "dev");
      const network: NetworkName = internal ? "management" : "external";
      const vip = internal ? "internal" : "public";
      const host = cloud.hosts[n % cloud.hosts.length]!;
      set(options, `vips.${vip}`, host.addresses[network]);
      const lines = mistakesIn(options);
      t.is(lines.length, 1);
      t.true(
        lines[0]!.startsWith(
          `openstack-ha:vips.${vip}: ${host.addresses[network]} is already the address of host ${host.name}. Fix: `,
        ),
      );
    }),
  );
});

/** Its mistakes, or else its warnings about the list of hosts. */
function remarks(options: Options): readonly string[] {
  const mistakes = mistakesIn(options);
  return mistakes.length > 0
    ? mistakes
    : resolveSource(
        { catalogue: BUILT_IN, raw: options, mistakes: [] },
        { project: "openstack-ha", stack: "dev" },
      ).warnings.filter((line) => line.startsWith("openstack-ha:hosts:"));
}

test("property: one controller fewer or more is always an error or a warning", async (t) => {
  await fc.assert(
    fc.property(anyCloud, fc.boolean(), (options, more) => {
      const hosts = hostsOf(options);
      const controller = hosts.find(({ roles }) => roles.includes("controller"))!;
      const others = controller.roles.filter((role) => role !== "controller");
      if (more) hosts.push({ name: "another", id: 100, roles: ["controller"] });
      // What else it carries stays.
      else if (others.length > 0) controller.roles = others;
      else hosts.splice(hosts.indexOf(controller), 1);
      const lines = remarks(options);
      t.is(lines.length, 1);
      t.regex(
        lines[0]!,
        /^openstack-ha:hosts: (\d controllers survive|expected 3 or more .* controller)/,
      );
    }),
  );
});

test("property: where servers run, a host too few for packets or disks is always an error or a warning", async (t) => {
  const LEAST = { network: 2, storage: 3 } as const;
  await fc.assert(
    fc.property(anyCloud, fc.constantFrom("network", "storage"), (options, role) => {
      const hosts = hostsOf(options);
      fc.pre(hosts.some(({ roles }) => roles.includes("compute")));
      // Two copies could be on two hosts.
      if (role === "storage") set(options, "ceph", { replicas: 2, minReplicas: 1 });
      for (const host of hosts.filter(({ roles }) => roles.includes(role)).slice(LEAST[role] - 1)) {
        const left = host.roles.filter((each) => each !== role);
        host.roles = left.length > 0 ? left : ["compute"];
      }
      const lines = remarks(options);
      t.is(lines.length, 1, lines.join("\n"));
      t.regex(
        lines[0]!,
        new RegExp(`^openstack-ha:hosts: expected . or more hosts with the role ${role}, got`),
      );
    }),
  );
});
