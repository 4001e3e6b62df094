import test from "ava";
import { servicesIn, servicesOf } from "../../components/core/catalogue";
import { plainSecrets, sshKeyPair } from "../../components/secrets";
import { requiresTls } from "../../components/core/tls-stages";
import { BUILT_IN } from "../../components/services";
import { project, SEED } from "../fixtures/config/fixtures";
import { alone, development, five, type SnapshotCloud } from "./support/clouds";
import { cloudOf } from "./support/examples";
import { inspect, planOf, type Planned, type Registered, stepsOf } from "./support/plan";
import { hostsOf } from "./support/rendered";

// Which resources a plan has, and which secrets they hold.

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
const REMOTE = "command:remote:Command";
const LOCAL = "command:local:Command";

/** Of the development stack, by kind: hosts of one kind are alike in all but their names. */
const KINDS = [
  ["ctl1", "ctl2", "ctl3"],
  ["cmp1", "cmp2"],
] as const;

test("a name is used once, and starts with the name of its component", (t) => {
  for (const plan of plans()) {
    t.is(new Set(plan.resources.map(({ name }) => name)).size, plan.resources.length);
    for (const { name, parent, custom } of plan.resources) {
      if (custom) t.true(name.startsWith(`${parent!}-`), `${name} of ${parent!}`);
    }
  }
});

test("the cloud belongs to the stack, and the other components to the cloud", (t) => {
  for (const { name, parent, custom, type } of dev.resources) {
    if (parent === undefined) t.is(type, "pulumi:pulumi:Stack");
    else if (name === "cloud") t.is(parent, `${project}-dev`);
    else t.is(parent === "cloud", !custom, name);
  }
});

test("there is a component for each service and host that the cloud has, the lab, what is registered, and the content", (t) => {
  for (const [plan, cloud] of planned()) {
    const components = plan.resources.filter(({ custom, parent }) => !custom && parent === "cloud");
    t.deepEqual(
      components.map(({ name }) => name).sort(),
      [
        ...servicesIn(cloudOf(cloud)).map(({ name }) => name),
        ...cloudOf(cloud).hosts.map(({ name }) => `host-${name}`),
        "lab",
        "registration",
        ...(plan === solo ? [] : ["steps"]),
        // The cloud of five has it switched off, and controllers alone have no use for it.
        ...(plan === dev ? ["content"] : []),
        ...(cloudOf(cloud).neutron.ipv6Pool ? ["providers"] : []),
      ].sort(),
    );
    for (const { name, type } of components) {
      if (name.startsWith("host-")) {
        t.is(type, "openstack-ha:hosts:Member");
        continue;
      }
      if (name === "providers") {
        t.is(type, "openstack-ha:openstack:ProviderNetworks");
        continue;
      }
      const layer =
        name === "lab" || name === "steps"
          ? "hosts"
          : (BUILT_IN.services.find((each) => each.name === name)?.layer ?? "openstack");
      t.is(type, `openstack-ha:${layer}:${name.charAt(0).toUpperCase()}${name.slice(1)}`);
    }
  }
});

test("each step is of a service that its host carries", (t) => {
  for (const [plan, each] of planned()) {
    const cloud = cloudOf(each);
    const found = new Set(
      stepsOf(plan).map(({ document: { step } }) => `${step.host} ${step.service}`),
    );
    t.deepEqual(
      [...found].sort(),
      cloud.hosts
        .flatMap((host) => servicesOf(cloud, host).map(({ name }) => `${host.name} ${name}`))
        .sort(),
    );
  }
});

test("the resources of the registration are those of the catalogue", (t) => {
  for (const [plan, each] of planned()) {
    const cloud = cloudOf(each);
    const registered = servicesIn(cloud).flatMap(({ name, frontends = [] }) =>
      frontends.flatMap(({ endpoint, name: api, secondEndpoint: second }) =>
        endpoint && name !== "keystone"
          ? [{ api, name }, ...(second ? [{ api: `${api}-${second.type}`, name }] : [])]
          : [],
      ),
    );
    const names = plan.resources
      .filter(({ parent }) => parent === "registration")
      .map(({ name }) => name)
      .sort();
    t.deepEqual(
      names,
      [
        "registration-project-service",
        "registration-provider",
        ...(requiresTls(cloud)
          ? ["registration-role-nova-compute-service", "registration-user-nova-compute"]
          : []),
        ...new Set(
          registered.flatMap(({ api, name }) => [
            `registration-endpoint-${api}-internal`,
            `registration-endpoint-${api}-public`,
            ...(requiresTls(cloud) && !/cinder|designate|nova|object|octavia/.test(name)
              ? []
              : [`registration-role-${name}-admin`]),
            `registration-role-${name}-service`,
            `registration-service-${api}`,
            `registration-user-${name}`,
          ]),
        ),
      ].sort(),
    );
  }
});

test("a lab has its hosts, and an image for each mixture of roles", (t) => {
  const local = (plan: Planned): Registered[] =>
    plan.resources.filter(({ type }) => type === LOCAL);
  t.deepEqual(
    local(dev)
      .map(({ name }) => name)
      .sort(),
    [
      "content-file-debian-13",
      "content-guest",
      "lab-disk-ctl1",
      "lab-disk-ctl2",
      "lab-disk-ctl3",
      "lab-host-cmp1",
      "lab-host-cmp2",
      "lab-host-ctl1",
      "lab-host-ctl2",
      "lab-host-ctl3",
      "lab-image-compute",
      "lab-image-controller-network-storage",
      "lab-machine",
      "lab-network",
      ...["cmp1", "cmp2", "ctl1", "ctl2", "ctl3"].map((host) => `release-copy-${host}`),
    ],
  );
  // An image for each mixture of roles.
  t.deepEqual(
    local(north)
      .map(({ name }) => name)
      .filter((name) => name.startsWith("lab-image-"))
      .sort(),
    [
      "lab-image-compute",
      "lab-image-compute-network-storage",
      "lab-image-controller",
      "lab-image-controller-network",
      "lab-image-controller-network-storage",
      "lab-image-controller-storage",
    ],
  );
});

type Store = Readonly<Record<string, { readonly version: number; readonly value: string }>>;

/** The secrets that a host is given. */
function storeOf(plan: Planned, host: string): Store {
  return JSON.parse(
    inspect(plan.named(`base-secrets-${host}`).inputs.stdin).value as string,
  ) as Store;
}

const SECRETS_OF_KINDS: readonly (readonly string[])[] = [
  [
    "capacity-db",
    "ceph-admin",
    "ceph-cinder",
    "ceph-glance",
    "ceph-mon",
    "cinder",
    "cinder-bus",
    "cinder-db",
    "corosync-authkey",
    "glance",
    "glance-db",
    "horizon",
    "horizon-db",
    "keystone-admin",
    "keystone-credential-1",
    "keystone-credential-2",
    "keystone-db",
    "keystone-fernet-1",
    "keystone-fernet-2",
    "neutron",
    "neutron-bus",
    "neutron-db",
    "neutron-metadata",
    "nova",
    "nova-bus",
    "nova-db",
    "pacemaker-bmc",
    "placement",
    "placement-db",
    "rabbitmq-cookie",
    "tls-authority-controller",
    "tls-authority-host",
    "tls-authority-scraper",
    "tls-controller-HOST",
    "tls-host-HOST",
  ],
  // A server that breaks out of its host finds no database's password, and nobody's who may change Ceph.
  [
    "ceph-cinder",
    "neutron-metadata",
    "nova-bus",
    "nova-compute",
    "ssh-known-cmp1",
    "ssh-known-cmp2",
    "ssh-nova",
    "tls-authority-controller",
    "tls-authority-host",
    "tls-authority-scraper",
    "tls-host-HOST",
  ],
];

test("each kind of host gets exactly these secrets", (t) => {
  const secrets = plainSecrets(cloudOf(development), SEED);
  KINDS.forEach((on, i) => {
    for (const host of on) {
      t.true(inspect(dev.named(`base-secrets-${host}`).inputs.stdin).secret);
      const store = storeOf(dev, host);
      const expected = SECRETS_OF_KINDS[i]!.map((name) => name.replace("HOST", host));
      t.deepEqual(Object.keys(store).sort(), expected, host);
      // security.test.ts reads the certificates.
      for (const [name, each] of Object.entries(store).filter(([key]) => !key.startsWith("tls-"))) {
        const value = name.startsWith("ssh-known-")
          ? sshKeyPair({
              seed: SEED,
              stack: "dev",
              name: name.replace("ssh-known", "ssh-host"),
              version: 1,
            }).publicKey
          : secrets.get(name)!;
        t.deepEqual(each, { version: 1, value }, name);
      }
    }
  });
});

test("controllers alone are given no secret of a service that they do not have", (t) => {
  for (const host of hostsOf(solo)) {
    t.deepEqual(Object.keys(storeOf(solo, host)).sort(), [
      "corosync-authkey",
      "keystone-admin",
      "keystone-credential-1",
      "keystone-credential-2",
      "keystone-db",
      "keystone-fernet-1",
      "keystone-fernet-2",
      "pacemaker-bmc",
      "rabbitmq-cookie",
      "rabbitmq-openstack",
    ]);
  }
});

test("what is secret is marked: keys of connections, inputs of hosts, the providers' and accounts' passwords", (t) => {
  for (const { name, type, inputs, secretOutputs } of dev.resources) {
    if (type === REMOTE) {
      t.true(inspect(inputs.connection).secret, name);
      t.true(secretOutputs.includes("connection"), name);
    }
    if (name.startsWith("lab-host-")) t.true(inspect(inputs.stdin).secret, name);
  }
  const passwords = plans().flatMap((plan) =>
    plan.resources.filter(({ inputs }) => "password" in inputs),
  );
  for (const { name, inputs } of passwords) t.true(inspect(inputs.password).secret, name);
  t.true(passwords.length > 0);
});
