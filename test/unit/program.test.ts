import { createHash } from "node:crypto";
import test from "ava";
import fc from "fast-check";
import { optionalServices } from "../../components/config/catalogue";
import { servicesIn } from "../../components/core/catalogue";
import { hostsRunning } from "../../components/core/runs-on";
import { requiresTls } from "../../components/core/tls-stages";
import { rotatableNames } from "../../components/config/secret-names";
import { BUILT_IN } from "../../components/services";
import { remember } from "../../components/util/once";
import { jsonSchema, type JsonSchema } from "../../components/config/schema";
import { isDroppedConnection } from "../../components/hosts/supervisor";
import { plainSecrets } from "../../components/secrets";
import { explain } from "../../plan/explain";
import { parsedCloud, set, type Options, SEED } from "../fixtures/config/fixtures";
import { alone, development, five, type SnapshotCloud } from "./support/clouds";
import { cloudOf } from "./support/examples";
import {
  inspect,
  planOf,
  plainTexts,
  stepsOf,
  type Planned,
  type PlannedStep,
  type Registered,
} from "./support/plan";
import { waitsFor } from "./support/order";
import { matchFile } from "./support/snapshots";
import { validCloud } from "./support/valid-cloud";

// index.ts as a whole: what it registers, in which order, and what a change of the configuration changes.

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

// ---- The tree ---------------------------------------------------------------------------------------------------

test("the resources of the development stack are as reviewed", (t) => {
  const lines: string[] = [];
  const visit = (resource: Registered, indent: string): void => {
    lines.push(`${indent}${resource.name}  ${resource.type}`);
    dev.resources
      .filter(({ parent }) => parent === resource.name)
      .sort(byName)
      .forEach((child) => {
        visit(child, `${indent}  `);
      });
  };
  dev.resources
    .filter(({ parent }) => parent === undefined)
    .forEach((root) => {
      visit(root, "");
    });
  t.is(lines.length, dev.resources.length, "every resource is below the stack");
  matchFile(t, "RESOURCES.txt", `${lines.join("\n")}\n`);
});

test("what each resource of the development stack waits for is as reviewed, and alike on all hosts of a kind", (t) => {
  const ofNoHost = ({ name }: Registered): boolean => !/-(?:ctl|cmp)\d$/.test(name);
  const rows = (of: (resource: Registered) => boolean): string[] =>
    dev.resources
      .filter(of)
      .filter(({ dependsOn }) => dependsOn.length > 0)
      .sort(byName)
      .flatMap((resource) => [resource.name, ...direct(dev, resource).map((each) => `  ${each}`)]);
  const shared = rows(ofNoHost);
  const on = (host: string): string[] => rows(({ name }) => name.endsWith(`-${host}`));
  const text = KINDS.map(([first, ...others]) => {
    for (const other of others) {
      const swap = (row: string): string =>
        row.replace(/(?<=-)(?:ctl|cmp)\d$/, (host) =>
          host === first ? other : host === other ? first : host,
        );
      t.deepEqual(on(other).map(swap).sort(), on(first).sort(), other);
      // The ids of Keystone's roles are asked of one controller: it makes no difference which.
      const alike = shared.filter((row) => !row.startsWith("  keystone-verify-"));
      t.deepEqual(alike.map(swap).sort(), alike.sort(), other);
    }
    return `\n# Of ${first}; alike on ${others.join(" and ")}\n${on(first).join("\n")}\n`;
  });
  matchFile(t, "DEPENDENCIES.txt", `# Of no host\n${shared.join("\n")}\n${text.join("")}`);
});

test("no two steps of a host want the same file or folder differently: one of them would always have drifted", (t) => {
  for (const plan of plans()) {
    const wanted = new Map<string, string>();
    for (const { document } of stepsOf(plan)) {
      for (const [file, spec] of Object.entries({ ...document.files, ...document.directories })) {
        const where = `${document.step.host} ${file}`;
        t.is(wanted.get(where) ?? JSON.stringify(spec), JSON.stringify(spec), where);
        wanted.set(where, JSON.stringify(spec));
      }
    }
    t.true(wanted.size > 60);
  }
});

test("no service account owns its folder in /etc, where files are that sudo trusts", (t) => {
  const accounts = /^\/etc\/(cinder|glance|keystone|neutron|nova|placement)\//;
  const seen = new Set<string>();
  for (const { document } of plans().flatMap(stepsOf)) {
    for (const file of Object.keys(document.files ?? {})) {
      const account = accounts.exec(file)?.[1];
      if (account === undefined) continue;
      seen.add(account);
      t.deepEqual(
        document.directories?.[`/etc/${account}`],
        { group: account, mode: "0750" },
        file,
      );
    }
  }
  t.is(seen.size, 6);
});

function byName(a: Registered, b: Registered): number {
  return a.name < b.name ? -1 : 1;
}

/** What it waits for, without what those wait for anyway. */
function direct(plan: Planned, { dependsOn }: Registered): string[] {
  const indirect = new Set(dependsOn.flatMap((each) => [...waitsFor(plan, each)]));
  return dependsOn.filter((each) => !indirect.has(each));
}

// ---- Order ------------------------------------------------------------------------------------------------------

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

test("a step waits for its host, for its runner, and, but in base, for its secrets and base's configuration", (t) => {
  for (const plan of plans()) {
    for (const { resource, document } of stepsOf(plan)) {
      const { service, host } = document.step;
      t.true(before(plan, `lab-host-${host}`, resource.name), resource.name);
      t.true(before(plan, `base-runner-${host}`, resource.name), resource.name);
      if (service === "base") continue;
      // Directly: what a step needs must not hang on what another happens to need.
      t.true(resource.dependsOn.includes(`base-secrets-${host}`), resource.name);
      t.true(resource.dependsOn.includes(`base-configure-${host}`), resource.name);
    }
  }
});

test("explain says of a service what it waits for in the plan", (t) => {
  const steps = dev.resources.map(({ bundle, name, type, inputs, dependsOn }) => ({
    op: "create",
    urn: name,
    newState: {
      ...(bundle && { bundle }),
      urn: name,
      type,
      inputs: inspect(inputs).value as Record<string, unknown>,
      dependencies: dependsOn,
    },
  }));
  const text = (name: string): string =>
    explain({ cloud: cloudOf(development), plan: { steps } }, name);
  t.regex(text("ovn-chassis"), /\n {2}waits for\n {4}ovn\n/);
  t.regex(text("neutron-metadata"), /\n {2}waits for\n {4}nova, ovn-chassis\n/);
  t.regex(text("memcached"), /\n {2}waits for\n {4}nothing\n\n {2}waited for by\n {4}keystone\n/);
  // By its account in Keystone.
  t.regex(
    text("cinder"),
    /\n {2}waits for\n {4}haproxy, mariadb, rabbitmq, keystone, ceph-client\n/,
  );
});

/** Which provider makes a resource through the cloud's API. */
const PROVIDERS = {
  providers: "providers-provider",
  registration: "registration-provider",
  content: "content-provider",
  amphora: "amphora-image-provider",
};

test("nothing is asked of the cloud's API before it works on every controller", (t) => {
  for (const plan of plans()) {
    const api = plan.resources.filter(({ type }) => type.startsWith("openstack:"));
    t.true(api.length >= 1);
    for (const resource of api) {
      t.is(resource.provider, PROVIDERS[resource.parent as keyof typeof PROVIDERS], resource.name);
      t.true(resource.name.startsWith(`${resource.parent!}-`));
      t.is(resource.deletedWith, "lab", resource.name);
      for (const host of hosts(plan, "keystone")) {
        t.true(before(plan, `keystone-start-${host}`, resource.name), resource.name);
        t.true(before(plan, `haproxy-start-${host}`, resource.name), resource.name);
      }
    }
  }
});

// ---- What is registered -----------------------------------------------------------------------------------------

test("accounts, their roles and the endpoints are those of the catalogue", (t) => {
  for (const [plan, each] of planned()) {
    const cloud = cloudOf(each);
    const registered = servicesIn(cloud).flatMap(({ name, frontends = [] }) =>
      frontends.flatMap(({ endpoint, name: api }) =>
        endpoint && name !== "keystone" ? [{ api, name, endpoint }] : [],
      ),
    );
    for (const { api, name, endpoint } of registered) {
      const inputs = (resource: string) =>
        inspect(plan.named(resource).inputs).value as Record<string, unknown>;
      t.is(inputs(`registration-service-${api}`).type, endpoint.type);
      t.is(inputs(`registration-user-${name}`).name, name);
      // As the host answered, by the mocks.
      if (!requiresTls(cloud)) t.is(inputs(`registration-role-${name}-admin`).roleId, "a1");
      t.is(inputs(`registration-role-${name}-service`).roleId, "5e");
      t.is(
        inputs(`registration-role-${name}-service`).projectId,
        "registration-project-service-id",
      );
      for (const vip of ["internal", "public"] as const) {
        const made = inputs(`registration-endpoint-${api}-${vip}`);
        t.is(made.interface, vip);
        t.is(made.endpointRegion, cloud.region);
        const base =
          vip === "public" && cloud.tls
            ? `https://${cloud.tls.name}`
            : `http${vip === "internal" && requiresTls(cloud) ? "s" : ""}://${cloud.vips[vip]}`;
        t.true((made.url as string).startsWith(`${base}:`), name);
        t.true((made.url as string).endsWith(endpoint.path ?? ""), name);
      }
    }
  }
  t.is(
    (inspect(dev.named("registration-endpoint-cinder-public").inputs).value as { url: string }).url,
    "http://10.77.3.10:8776/v3",
  );
});

test("one controller is asked for the ids of Keystone's roles, after Keystone works there", (t) => {
  for (const [plan, cloud] of planned()) {
    const [first] = hostsRunning(cloudOf(cloud), { roles: ["controller"] });
    const asked = `keystone-verify-${first!.name}`;
    t.true(plan.named(asked).dependsOn.includes(`keystone-start-${first!.name}`));
    for (const { name, dependsOn } of plan.resources) {
      if (name.startsWith("registration-role-")) t.true(dependsOn.includes(asked), name);
    }
  }
});

test("controllers alone have what an identity service needs, and nothing else", (t) => {
  for (const { name, needsCompute = false, rare } of BUILT_IN.services) {
    t.deepEqual(hosts(solo, name), needsCompute || rare ? [] : ["ctl1", "ctl2", "ctl3"], name);
  }
  t.deepEqual(
    solo.resources.filter(({ type }) => type.startsWith("openstack:")).map(({ name }) => name),
    ["registration-project-service"],
  );
});

// ---- How a host is reached --------------------------------------------------------------------------------------

test("every remote command has its time, is repeated on a dropped connection, and vanishes with its host", (t) => {
  for (const [plan, cloud] of planned()) {
    const remote = plan.resources.filter(({ type }) => type === REMOTE);
    t.true(remote.length > 70);
    for (const resource of remote) {
      const { name, inputs, timeouts } = resource;
      t.regex(timeouts.create, /^\d+[sm]$/, name);
      t.is(timeouts.update, timeouts.create, name);
      t.deepEqual(resource.errorHooks, ["openstack-ha-connection"], name);
      t.deepEqual(
        new Set(resource.lifecycleHooks),
        new Set(["openstack-ha-begin", "openstack-ha-end"]),
        name,
      );
      t.is(resource.deletedWith, `lab-host-${hostOf(name, cloud)}`, name);
      // Output of the last run in the environment would need the host's SSH server to accept it.
      t.is(inputs.addPreviousOutputInEnv, false, name);
      for (const absent of ["update", "delete", "triggers", "environment", "logging"]) {
        t.is(inputs[absent], undefined, `${name} has ${absent}`);
      }
      t.false(resource.deleteBeforeReplace, name);
      t.deepEqual(resource.ignoreChanges, [], name);
    }
    for (const { resource, document } of stepsOf(plan)) {
      // The host ends a step by itself, after time to dial and to wait for its twin's lock.
      const seconds = stepsOf(plan)
        .filter((each) => resource.bundle && each.resource.bundle === resource.bundle)
        .reduce((sum, each) => sum + each.document.step.timeout, 0);
      t.is(
        resource.timeouts.create,
        `${2 * (seconds || document.step.timeout) + 240}s`,
        resource.name,
      );
    }
  }
});

/** The host of a step; services, stages and hosts have hyphens in their names. */
function hostOf(name: string, cloud: SnapshotCloud): string {
  const all = cloudOf(cloud).hosts.filter((host) => name.endsWith(`-${host.name}`));
  return all.sort((a, b) => b.name.length - a.name.length)[0]!.name;
}

test("what makes hosts, and the image of guests, has its time, and is not repeated", (t) => {
  const local = (plan: Planned): Registered[] =>
    plan.resources.filter(({ type }) => type === LOCAL);
  for (const { name, timeouts, errorHooks, inputs } of plans().flatMap(local)) {
    const limit = {
      "amphora-image-file": "40m",
      "content-guest": "20m",
      "content-file-debian-13": "40m",
      "release-copy": "60m",
    }[name.replace(/^(release-copy)-.*/, "$1")];
    const expected = limit
      ? { create: limit, update: limit, delete: "" }
      : { create: "40m", update: "40m", delete: "10m" };
    t.deepEqual(timeouts, expected, name);
    t.deepEqual(errorHooks, [], name);
    t.is(inputs.addPreviousOutputInEnv, false, name);
  }
});

test("a connection knows the host's key, and is given up after 20 s", (t) => {
  for (const [plan, each] of planned()) {
    const cloud = cloudOf(each);
    for (const { name, inputs, type } of plan.resources) {
      if (type !== REMOTE) continue;
      const { value } = inspect(inputs.connection) as { value: Record<string, unknown> };
      const host = cloud.hosts.find(({ name: other }) => other === hostOf(name, each))!;
      t.is(value.host, host.addresses.management, name);
      t.is(value.user, "root");
      t.regex(value.hostKey as string, /^ssh-ed25519 AAAA/, name);
      t.regex(value.privateKey as string, /^-----BEGIN OPENSSH PRIVATE KEY-----/);
      t.is(value.perDialTimeout, 10 * cloud.timeFactor);
      t.is(value.dialErrorLimit, 1);
      t.is(value.password, undefined);
    }
  }
});

for (const [again, what, ...errors] of [
  [true, "the host hung up", "remote command exited without exit status or exit signal"],
  [true, "end of file", "ssh: handshake failed: EOF"],
  [true, "reset", "read tcp 10.0.0.1:5->10.0.0.2:22: read: connection reset by peer"],
  [
    true,
    "refused while it boots",
    "after 20 failed attempts: dial tcp 10.0.0.2:22: connect: connection refused",
  ],
  [true, "unreachable", "dial tcp 10.0.0.2:22: connect: no route to host"],
  [true, "no answer", "dial tcp 10.0.0.2:22: i/o timeout"],
  [true, "the third time", "EOF", "EOF", "EOF"],
  [false, "the fourth time", "EOF", "EOF", "EOF", "EOF"],
  [
    false,
    "a step that failed",
    'Process exited with status 1: running "openstack-ha-step":\nexpected a, got b',
  ],
  [
    false,
    "a step whose error reads like a lost connection",
    'Process exited with status 1: running "openstack-ha-step":\nrabbitmq: dial tcp: connection refused (EOF)',
  ],
  [false, "a step that failed after a lost connection", "Process exited with status 1: x", "EOF"],
  [true, "the host went while it greeted", "ssh: handshake failed: EOF"],
  [
    false,
    "a wrong key",
    "ssh: handshake failed: ssh: unable to authenticate, attempted methods [none publickey]",
  ],
  [false, "another host", "ssh: handshake failed: ssh: host key mismatch"],
  [false, "anything else", "something unheard of"],
  [false, "no error"],
] as const) {
  test(`a command is ${again ? "" : "not "}run again: ${what}`, (t) => {
    t.is(isDroppedConnection(errors), again);
  });
}

// ---- Secrets ----------------------------------------------------------------------------------------------------

function secretsOf({ stack, options }: { stack: string; options: Options }): Map<string, string> {
  return plainSecrets(parsedCloud(options, stack), SEED);
}

test("no secret is in any text of the plan that is not marked as secret", (t) => {
  for (const [plan, cloud] of planned()) {
    const secrets = [...secretsOf(cloud), ["seed", SEED] as const];
    t.true(secrets.length > 30);
    const texts = [
      ...plan.resources.flatMap(({ inputs }) => plainTexts(inputs)),
      ...plainTexts(plan.outputs),
    ].join("\0");
    t.true(texts.length > 200_000, "the plan's text is looked at");
    for (const [name, value] of secrets) {
      // Of a key pair any line of the private part tells.
      for (const part of value
        .split("\n")
        .filter((line) => line.length >= 12 && !line.startsWith("-----"))) {
        t.false(texts.includes(part), `${name} is in the plan`);
      }
    }
  }
});

type Store = Readonly<Record<string, { readonly version: number; readonly value: string }>>;

/** The secrets that a host is given. */
function storeOf(plan: Planned, host: string): Store {
  return JSON.parse(
    inspect(plan.named(`base-secrets-${host}`).inputs.stdin).value as string,
  ) as Store;
}

test("secrets reach the hosts by one resource each, and the search above can find them", (t) => {
  const secrets = secretsOf(development);
  for (const host of HOST_NAMES) {
    t.true(inspect(dev.named(`base-secrets-${host}`).inputs.stdin).secret);
    const store = storeOf(dev, host);
    const known = Object.keys(store).filter((name) => secrets.has(name));
    t.true(known.length > 3, host);
    for (const name of known) t.is(store[name]?.value, secrets.get(name), name);
  }
});

test("a host is given every secret that its steps name, in their version, and no other", (t) => {
  for (const plan of plans()) {
    for (const host of hosts(plan, "base")) {
      const store = storeOf(plan, host);
      const named = stepsOf(plan)
        .filter(({ document }) => document.step.host === host)
        .flatMap(({ document }) => Object.entries(document.secrets ?? {}));
      for (const [name, version] of named)
        t.is(store[name]?.version, version, `${name} on ${host}`);
      t.deepEqual(
        Object.keys(store).filter((name) => !named.some(([each]) => each === name)),
        [],
        host,
      );
    }
  }
});

test("secret outputs are marked", (t) => {
  t.deepEqual(
    Object.entries(dev.outputs)
      .filter(([, value]) => inspect(value).secret)
      .map(([name]) => name)
      .sort(),
    ["adminPassword", "sshPrivateKey"],
  );
});

// ---- A start step runs again when the configuration of its service changed ------------------------------------------

test("a start step carries the digest of its host's configure step", (t) => {
  for (const plan of plans()) {
    const steps = new Map(stepsOf(plan).map((step) => [step.resource.name, step]));
    const starts = [...steps.values()].filter(({ document }) => document.step.stage === "start");
    t.true(starts.length >= 18);
    for (const { document, resource } of starts) {
      const { service, host, configuration } = document.step;
      // It writes its own files.
      if (document.files && !steps.has(`${service}-configure-${host}`)) continue;
      // Ceph's daemons read what ceph-client writes.
      const files = {
        ceph: ["ceph", "ceph-client"],
        "ceph-mds": ["ceph-client"],
        "cinder-backup": [service, "cinder"],
        haproxy: [service, ...(steps.has(`acme-configure-${host}`) ? ["acme"] : [])],
        "manila-share": [service, "manila"],
      }[service] ?? [service];
      const digest = createHash("sha256")
        .update(files.map((name) => steps.get(`${name}-configure-${host}`)!.stdin).join(""))
        .digest("hex");
      t.truthy(configuration, resource.name);
      t.true(digest.startsWith(configuration!), resource.name);
      t.true(configuration!.length >= 16);
    }
  }
});

// ---- What a change changes --------------------------------------------------------------------------------------

/** Resources, by name, that an engine would find different, new or gone. */
function changes(from: Planned, to: Planned): string[] {
  const look = (plan: Planned): Map<string, string> =>
    new Map(
      plan.resources.map(({ bundle, name, inputs, dependsOn }) => [
        name,
        // A step of a bundle also waits for what the others need.
        JSON.stringify([inputs, bundle ?? dependsOn]),
      ]),
    );
  const [old, young] = [look(from), look(to)];
  const names = new Set([...old.keys(), ...young.keys()]);
  return [...names].filter((name) => old.get(name) !== young.get(name)).sort();
}

const HOST_NAMES: readonly string[] = KINDS.flat();

/** `haproxy-start-*` for haproxy-start on all hosts that have it, `base-secrets-cmp*` for all of a kind. */
function grouped(names: readonly string[]): string[] {
  const groups = new Map<string, string[]>();
  for (const name of names) {
    const [, stem, host] = /^(.*)-((?:ctl|cmp)\d)$/.exec(name) ?? [undefined, name, ""];
    groups.set(stem, [...(groups.get(stem) ?? []), host]);
  }
  return [...groups]
    .flatMap(([stem, on]) => {
      if (on.length === 1 && on[0] === "") return [stem];
      const have = HOST_NAMES.filter((host) => stemsOfDev().has(`${stem}-${host}`));
      if (have.length > 0 && have.every((host) => on.includes(host))) {
        return [
          `${stem}-*`,
          ...on.filter((host) => !have.includes(host)).map((h) => `${stem}-${h}`),
        ];
      }
      const whole = KINDS.filter((kind) => kind.every((host) => on.includes(host)));
      const rest = on.filter(
        (host) => !whole.some((kind) => (kind as readonly string[]).includes(host)),
      );
      return [
        ...whole.map(([first]) => `${stem}-${first.replace(/\d$/, "*")}`),
        ...rest.map((host) => `${stem}-${host}`),
      ];
    })
    .sort();
}

/** `base-secrets-ctl1`, also for an input of it: `base-secrets.stdin-ctl1`. */
function stemsOfDev(): ReadonlySet<string> {
  stems ??= new Set(
    dev.resources.flatMap(({ name, inputs }) => [
      name,
      ...Object.keys(inputs).map((input) => name.replace(/^(.*)-(\w+)$/, `$1.${input}-$2`)),
    ]),
  );
  return stems;
}
let stems: ReadonlySet<string> | undefined;

/** Many changes begin with the same cloud. */
const starts = new Map<string, Promise<Planned>>();

/** What a change of the development stack changes; of one that was changed before, where it would be a mistake alone. */
async function effect(
  change: (options: Options) => void,
  earlier?: (options: Options) => void,
): Promise<string[]> {
  const options = structuredClone(development.options);
  earlier?.(options);
  const from = earlier
    ? await remember(starts, JSON.stringify(options), () => planOf(options))
    : dev;
  const changed = structuredClone(options);
  change(changed);
  return grouped(changes(from, await planOf(changed)));
}

/** Options that the lab has no use for. */
const WITHOUT_EFFECT = [
  // It changes only when steps run.
  "batches.percent",
  "networks.management.gateway",
  "networks.management.vlan",
  "networks.tunnel.vlan",
  "networks.storage.vlan",
  "networks.external.vlan",
  "secretVersions.libvirt-fence",
  "tls.acme.email",
  "secretVersions.openid-cookies",
  "fencing.watchdogDevice",
  "fencing.watchdogSeconds",
];
function ofOptionalService(option: string): boolean {
  return optionalServices(BUILT_IN).some((name) => option.startsWith(`secretVersions.${name}`));
}

/** Values for options whose value in the cloud of five does not fit the development stack. */
const OTHER_VALUES: Readonly<Record<string, unknown>> = {
  "networks.management.cidr": "10.77.0.0/25",
  "networks.tunnel.cidr": "10.78.1.0/24",
  "networks.storage.cidr": "10.78.2.0/24",
  "networks.external.cidr": "10.77.3.0/25",
  "networks.management.gateway": "10.77.0.254",
  "networks.external.gateway": "10.77.3.254",
  "vips.internal": "10.77.0.99",
  "vips.public": "10.77.3.99",
  "content.debianImage": false,
  "monitoring.enabled": false,
  "time.enabled": false,
  "updates.snapshot": "20261202T000000Z",
  "ceph.replicas": 2,
  "ceph.minReplicas": 1,
  "tls.authority": "test/fixtures/tls/renewed.pem",
  "tls.certificate": "test/fixtures/tls/renewed.pem",
  "tls.name": "api.north.example",
  "content.floatingPool.start": "10.77.3.140",
  "content.floatingPool.end": "10.77.3.240",
};
const BACKUP = [
  "backup",
  {
    repository: "sftp:vault@10.77.0.1:/srv",
    hostKey: `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI${"A".repeat(43)}`,
  },
] as const;
const TLS: readonly [string, unknown] = ["tls", five.options.tls];
const AMPHORAE = ["octavia.amphora", true, { services: ["barbican", "octavia"] }] as const;
/** What has to be set beside an option or a secret's version, before and after. */
const BESIDE: Readonly<Record<string, readonly [string, unknown, Options?]>> = {
  "octavia.amphora": ["services", ["barbican", "octavia"]],
  octavia: AMPHORAE,
  "amphora-heartbeat": AMPHORAE,
  "amphora-passphrase": AMPHORAE,
  "controllerSize.cpus": ["controllerSize", { cpus: 8, memoryGiB: 64 }],
  "controllerSize.memoryGiB": ["controllerSize", { cpus: 16, memoryGiB: 16 }],
  "designate.nameserver": ["services", ["designate"]],
  "ceph.replicas": ["ceph.minReplicas", 1],
  "ceph.heartbeatSeconds": ["ceph.heartbeatGraceSeconds", 12],
  "content.flavors": ["computeGroups", [{ name: "fast" }]],
  backup: BACKUP,
  "backup-ssh": BACKUP,
  "ceph-backup": BACKUP,
  serverBackups: ["serverBackups", BACKUP[1]],
  logs: ["logs", { server: "10.77.0.1" }],
  monitoring: ["monitoring.enabled", true],
  time: ["time.enabled", true],
  updates: ["updates.snapshot", "20261201T080000Z"],
  "tls-public": TLS,
  "acme-account": ["tls", five.options.tls],
  "tls.acme.email": TLS,
  ...Object.fromEntries(
    ["security", "rabbitmq-openstack"].map((name) => [name, ["security.tls", "used"] as const]),
  ),
  "tls.authority": TLS,
  "tls.certificate": TLS,
  "tls.name": TLS,
  "content.floatingPool.start": [
    "content.floatingPool",
    { start: "10.77.3.128", end: "10.77.3.253" },
  ],
  "content.floatingPool.end": [
    "content.floatingPool",
    { start: "10.77.3.128", end: "10.77.3.253" },
  ],
};

test.serial(
  "what each option and each secret changes is as reviewed, and each changes something (slow)",
  async (t) => {
    t.timeout(2_400_000);
    const rows: string[] = [];
    const idle: string[] = [];
    const note = (name: string, changed: readonly string[]): void => {
      rows.push(`${name}\n${changed.map((each) => `  ${each}\n`).join("")}`);
      if (changed.length === 0) idle.push(name);
    };
    const withBeside = (name: string) => {
      const beside = BESIDE[name] ?? BESIDE[name.split(".")[0]!];
      return (
        beside &&
        ((each: Options): void => {
          set(each, beside[0], structuredClone(beside[1]));
          Object.assign(each, beside[2]);
        })
      );
    };
    const tried: [string, unknown][] = [
      ...options(jsonSchema(BUILT_IN), five.options, ""),
      ["hosts[1].failureDomain", "elsewhere"],
    ];
    for (const [option, value] of tried) {
      const changed = await effect((each) => {
        set(each, option, OTHER_VALUES[option] ?? value);
      }, withBeside(option));
      note(option, changed);
    }
    // Of the hosts' own secrets, one host's of a kind: those of the others are alike.
    const rotatable = rotatableNames(
      BUILT_IN,
      KINDS.map(([first]) => first),
    );
    // In the lab all BMCs have one password.
    for (const name of rotatable.filter((each) => !each.startsWith("bmc-"))) {
      const changed = await effect((each) => {
        set(each, `secretVersions.${name}`, 2);
      }, withBeside(name));
      note(`secretVersions.${name}`, changed);
    }
    t.true(rows.length > 100, `${rows.length} rows`);
    const others = idle.filter((name) => !ofOptionalService(name));
    t.deepEqual(others.sort(), [...WITHOUT_EFFECT].sort(), "options without any effect");
    matchFile(t, "EFFECTS.txt", rows.join(""));
  },
);

/** Every option with a value that the cloud of five gives it. */
function options(schema: JsonSchema, value: unknown, at: string): [string, unknown][] {
  if (["hosts", "secretVersions", "secrets", "seed", "backend"].includes(at)) return [];
  if (schema.properties) {
    return Object.entries(schema.properties).flatMap(([name, inner]) =>
      options(inner, (value as Options | undefined)?.[name], at === "" ? name : `${at}.${name}`),
    );
  }
  return value === undefined ? [] : [[at, value]];
}

test.serial(
  "a new storage host needs an image of its own, and changes Ceph on the others",
  async (t) => {
    const bigger = structuredClone(development.options);
    (bigger.hosts as unknown[]).push({ name: "new", roles: ["storage"], id: 31 });
    const changed = changes(dev, await planOf(bigger));
    t.deepEqual(
      changed.filter((name) => name.endsWith("-new")),
      [
        "after-fencing-configure-new",
        "after-fencing-install-new",
        "after-fencing-start-new",
        "base-configure-new",
        "base-install-new",
        "base-runner-new",
        "base-secrets-new",
        "ceph-bootstrap-new",
        "ceph-client-configure-new",
        "ceph-client-install-new",
        "ceph-client-verify-new",
        "ceph-configure-new",
        "ceph-install-new",
        "ceph-start-new",
        "ceph-verify-new",
        "host-new",
        "housekeeping-configure-new",
        "housekeeping-install-new",
        "housekeeping-start-new",
        "lab-disk-new",
        "lab-host-new",
        "watchdog-configure-new",
        "watchdog-install-new",
        "watchdog-start-new",
      ],
    );
    t.deepEqual(grouped(changed.filter((name) => !name.endsWith("-new"))), [
      // The controllers pass a fencing on to it.
      "after-fencing-configure-ctl*",
      "after-fencing-start-ctl*",
      "base-configure-*",
      // Four storage hosts have three monitors, as three have. Ceph's clients wait for all of them.
      "ceph-bootstrap-*",
      "ceph-client-verify-ctl*",
      "ceph-start-*",
      "ceph-verify-*",
      // Their notice of Ceph's room to heal knows the storage hosts.
      "housekeeping-configure-ctl*",
      "housekeeping-start-ctl*",
      "lab-image-storage",
      "lab-machine",
    ]);
  },
);

test.serial("the first guests' hosts leave what controllers alone have as it is", async (t) => {
  // All of a cloud at once: what is there already is not installed, and no daemon of it restarts but HAProxy.
  const from = await planOf(alone.options);
  const options = structuredClone(alone.options);
  const disks = [21, 22, 23].map((id) => ({
    name: `cmp${id}`,
    roles: ["compute", "network", "storage"],
    id,
  }));
  (options.hosts as unknown[]).push(...disks);
  const whole = await planOf(options);
  const old = new Set(from.resources.map(({ name }) => name));
  const changed = changes(from, whole).filter((name) => old.has(name));
  t.deepEqual(
    [...new Set(changed.map((name) => name.replace(/-ctl\d$/, "")))],
    [
      "after-fencing-configure",
      "after-fencing-start",
      "base-configure",
      "base-secrets",
      "haproxy-configure",
      "haproxy-start",
      "housekeeping-configure",
      "housekeeping-start",
      "lab-image-controller",
      "lab-machine",
      "watchdog-configure",
      "watchdog-start",
    ],
  );
});

// ---- Two stacks -------------------------------------------------------------------------------------------------

test.serial("two stacks have nothing secret in common, and no identifier", async (t) => {
  const other = await planOf(development.options, { stack: "other" });
  for (const host of HOST_NAMES) {
    const values = (plan: Planned): string[] =>
      Object.values(storeOf(plan, host)).map(({ value }) => value);
    t.true(values(dev).length >= 10);
    t.deepEqual(
      values(other).filter((value) => values(dev).includes(value)),
      [],
      host,
    );
  }
  const uuids = (plan: Planned): Set<string> =>
    new Set(
      stepsOf(plan).flatMap(({ stdin }) =>
        [...stdin.matchAll(/\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g)].map(([all]) => all),
      ),
    );
  // The Ceph cluster, and libvirt's key of it. An OSD gets its own when it is created.
  t.is(uuids(dev).size, 2);
  t.deepEqual(
    [...uuids(other)].filter((uuid) => uuids(dev).has(uuid)),
    [],
  );
});

// ---- Preview ----------------------------------------------------------------------------------------------------

/** Inputs, as `resource.input`, that are not known. */
function unknowns(plan: Planned): string[] {
  return plan.resources.flatMap(({ name, inputs }) =>
    Object.entries(inputs)
      .filter(([, value]) => inspect(value).unknown)
      .map(([input]) => `${name}.${input}`),
  );
}

/** What only the cloud itself can say: ids that it makes up, of what is not there yet. */
const MADE_UP = [
  "content-quota-compute.projectId",
  "content-quota-network.projectId",
  "content-quota-volume.projectId",
  "content-subnet-external.networkId",
  ...["cinder", "glance", "neutron", "nova", "placement"].flatMap((name) => [
    `registration-endpoint-${name}-internal.serviceId`,
    `registration-endpoint-${name}-public.serviceId`,
  ]),
  ...[
    ...["cinder", "glance", "neutron", "nova", "nova-compute", "placement"].map(
      (name) => `${name}-service`,
    ),
    ...["cinder-admin", "nova-admin"],
  ].flatMap((role) =>
    ["projectId", "roleId", "userId"].map((id) => `registration-role-${role}.${id}`),
  ),
].sort();

test.serial(
  "a preview knows every input of every resource, but for ids that the cloud makes up",
  async (t) => {
    const preview = await planOf(development.options, { preview: true });
    t.deepEqual(unknowns(preview).sort(), MADE_UP);
    t.deepEqual(
      preview.resources.map(({ name }) => name).sort(),
      dev.resources.map(({ name }) => name).sort(),
    );
    const controllers = await planOf(alone.options, { preview: true });
    t.deepEqual(unknowns(controllers), []);
  },
);

test.serial(
  "a preview without a seed shows the same plan, all texts of steps included",
  async (t) => {
    const seedless = await planOf(development.options, { preview: true, seed: false });
    t.deepEqual(
      seedless.resources.map(({ name, dependsOn }) => [name, dependsOn]).sort(),
      dev.resources.map(({ name, dependsOn }) => [name, dependsOn]).sort(),
    );
    const texts = (plan: Planned): [string, string][] =>
      stepsOf(plan)
        .map(({ resource, stdin }): [string, string] => [resource.name, stdin])
        .sort();
    t.deepEqual(texts(seedless), texts(dev));
    // What hangs on a secret comes later.
    const later = grouped(
      unknowns(seedless)
        .filter((name) => !MADE_UP.includes(name))
        .map((name) => name.replace(/^(.*)-((?:ctl|cmp)\d)\.(\w+)$/, "$1.$3-$2")),
    ).filter((name) => !name.includes(".connection"));
    t.deepEqual(later, [
      "base-secrets.stdin-*",
      "content-provider.cacertFile",
      "content-provider.password",
      "lab-host.environment-*",
      "lab-host.stdin-*",
      "registration-provider.cacertFile",
      "registration-provider.password",
      ...["cinder", "glance", "neutron", "nova-compute", "nova", "placement"].map(
        (name) => `registration-user-${name}.password`,
      ),
      "release-copy.stdin-*",
    ]);
  },
);

// ---- Any cloud --------------------------------------------------------------------------------------------------

const anyOptions = fc
  .tuple(validCloud(3), fc.integer({ min: 1, max: 40 }), fc.boolean())
  .map(([cloud, version, enabled]): Options => ({
    ...development.options,
    ...cloud,
    keystone: { passwordHashRounds: 8, fernet: { version } },
    content: { enabled },
  }));

test.serial(
  "property: any valid cloud has a plan of unique names, known texts and no secret in them (slow)",
  async (t) => {
    t.timeout(600_000);
    const secretsIn = (cloud: Options): string[] =>
      [...secretsOf({ stack: "dev", options: cloud }).values()].filter(
        (value) => !value.includes("\n"),
      );
    await fc.assert(
      fc.property(anyOptions, async (options) => {
        const plan = await planOf(options, { preview: true });
        const cloud = cloudOf({ name: "any", stack: "dev", options });
        const names = plan.resources.map(({ name }) => name);
        const steps = stepsOf(plan);
        assert(new Set(names).size === names.length, "names are unique");
        assert(
          unknowns(plan).every((name) => MADE_UP.includes(name)),
          "all that the cloud does not make up is known",
        );
        const texts = plan.resources.flatMap(({ inputs }) => plainTexts(inputs)).join("\n");
        assert(
          !secretsIn(options).some((secret) => texts.includes(secret)),
          "no secret is in a plain text",
        );
        // Each service is on all hosts that carry it, with the stages that it has.
        const of = (service: string, stage: string): PlannedStep[] =>
          steps.filter(
            ({ document: { step } }) => step.service === service && step.stage === stage,
          );
        for (const entry of BUILT_IN.services) {
          const on = servicesIn(cloud).includes(entry) ? hostsRunning(cloud, entry).length : 0;
          for (const stage of ["install", "configure", "start"] as const) {
            const count = of(entry.name, stage).length;
            const without = stage !== "install" && !entry.stages[stage];
            assert(
              count === (without ? 0 : on),
              `${entry.name}-${stage} is on ${on} hosts, and not on ${count}`,
            );
          }
        }
        // A file of a host is one step's, and its secrets are there.
        for (const host of cloud.hosts) {
          const own = steps.filter(({ document: { step } }) => step.host === host.name);
          const files = own.flatMap(({ document }) => Object.keys(document.files ?? {}));
          const twice = files.filter((file, i) => files.indexOf(file) !== i);
          assert(twice.length === 0, `${twice.join(", ")} on ${host.name} is one step's`);
          const store = storeOf(plan, host.name);
          const named = own.flatMap(({ document }) => Object.keys(document.secrets ?? {}));
          assert(
            named.every((name) => name in store),
            `${host.name} has all secrets that its steps name`,
          );
        }
        // Every host is told the same cloud.
        for (const [service, file] of [
          ["pacemaker", "/etc/corosync/corosync.conf"],
          ["haproxy", "/etc/haproxy/haproxy.cfg"],
          ["keystone", "/etc/keystone/keystone.conf"],
          ["ceph-client", "/etc/ceph/ceph.conf"],
          ["ceph", "/etc/ceph/ceph.mon.keyring"],
          ["neutron", "/etc/neutron/plugins/ml2/ml2_conf.ini"],
          ["nova-compute", "/etc/ssh/ssh_known_hosts"],
        ] as const) {
          // Each HAProxy has to know which of the peers it is, and each controller reaches its own daemons on loopback.
          const contents = of(service, "configure").map(({ document }) =>
            document.files![file]!.content.replace(
              /localpeer .*|^peers [^]*?table |^memcache.*|(?<=^ +server \S+) .*/gm,
              "",
            ),
          );
          assert(new Set(contents).size <= 1, `${file} is the same everywhere`);
        }
      }),
      { numRuns: 12 },
    );
    t.pass();
  },
);

function assert(condition: boolean, what: string): void {
  if (!condition) throw new Error(`not so: ${what}`);
}

test.serial(
  "an equal configuration, written in another order, is an equal plan to the byte",
  async (t) => {
    const reordered = Object.fromEntries(
      Object.entries(structuredClone(development.options))
        .reverse()
        .map(([name, value]) => [
          name,
          isMap(value) ? Object.fromEntries(Object.entries(value).reverse()) : value,
        ]),
    );
    (reordered.hosts as unknown[]).reverse();
    const other = await planOf(reordered);
    t.deepEqual(changes(dev, other), []);
    t.is(JSON.stringify(other.outputs), JSON.stringify(dev.outputs));
  },
);

function isMap(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
