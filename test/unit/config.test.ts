import { cpSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
import test, { type ExecutionContext } from "ava";
import fc from "fast-check";
import { z } from "zod";
import {
  clearParts,
  ConfigError,
  loadCloud,
  networkNames,
  ownOptions,
  parseSource,
  withFiles,
  type Cloud,
} from "../../components/config";
import { didYouMean } from "../../components/config/errors";
import { LAB_DEFAULTS, withLabDefaults } from "../../components/config/lab-defaults";
import {
  formatAddress,
  formatCidr,
  isHostAddress,
  overlap,
  parseAddress,
  parseCidr,
} from "../../components/config/network";
import { jsonSchema, type JsonSchema } from "../../components/config/schema";
import { BUILT_IN } from "../../components/services";
import { stackFileSchema } from "../../tools/config-schema";
import {
  mistakeFixtures,
  parsedCloud,
  project,
  HOST_KEY,
  readStackFile,
  set,
  stackFileText,
  validOptions,
  type Options,
  SEED,
} from "../fixtures/config/fixtures";
import { temporaryFolder } from "./support/runner";
import { validCloud } from "./support/valid-cloud";
import { parse, stringify } from "yaml";

const names = { project, stack: "dev" };

const ROOT = path.join(__dirname, "../..");

/** The lines that the configuration's door answers with; none where it is content. */
function mistakesIn(options: unknown, folder = ROOT): readonly string[] {
  try {
    const isMap = typeof options === "object" && options !== null;
    const source = isMap
      ? withFiles(BUILT_IN, options as Options, folder)
      : { catalogue: BUILT_IN, raw: options as Options, mistakes: [] };
    parseSource(source, names);
    return [];
  } catch (error) {
    if (error instanceof ConfigError) {
      return error.lines;
    }
    throw error;
  }
}

// ---- One file for each mistake -------------------------------------------------------------------------------

const fixtures = mistakeFixtures();

for (const { name, options, expect } of fixtures) {
  test(`mistake: ${name}`, (t) => {
    t.deepEqual(mistakesIn(options), [expect]);
  });
}

test("there are fixtures, and each says its own thing", (t) => {
  t.true(fixtures.length >= 160, `${fixtures.length} fixtures`);
  // A mistake seen from two sides may have one text; two of the same kind in one place may not.
  t.is(new Set(fixtures.map(({ options }) => JSON.stringify(options))).size, fixtures.length);
  for (const { name, expect } of fixtures) {
    t.regex(expect, /^openstack-ha:[a-zA-Z0-9.[\]-]+: .+\. Fix: .+$/, name);
  }
});

test("a wrong role does not hide that the host's id and name are another's", (t) => {
  const options = validOptions();
  set(options, "hosts[2]", { name: "ctl1", id: 12, roles: ["controler"] });
  t.deepEqual(mistakesIn(options), [
    'openstack-ha:hosts[2].roles[0]: "controler" is not a valid value. Fix: did you mean controller?',
    "openstack-ha:hosts[2].name: ctl1 is already the name of hosts[0]. Fix: give every host its own name",
    "openstack-ha:hosts[2].id: 12 is already used by host ctl2. Fix: give every host its own id",
  ]);
});

test("an unknown option does not hide the mistakes beside it", (t) => {
  const options = validOptions();
  set(options, "galera", { slaveThreads: 4, maxConnections: 50 });
  set(options, "hosts[3].rack", "rack1");
  set(options, "hosts[3].id", 11);
  set(options, "backend", "docker");
  t.deepEqual(
    mistakesIn(options).map((line) => line.split(": ")[0]!),
    [
      "openstack-ha:backend",
      "openstack-ha:hosts[3].rack",
      "openstack-ha:galera.slaveThreads",
      "openstack-ha:hosts[3].id",
      "openstack-ha:galera.maxConnections",
    ],
  );
});

test("the error is one that Pulumi prints without a stack, with a line for each mistake", (t) => {
  const options = validOptions();
  set(options, "hosts[1].id", 11);
  set(options, "swift", {});
  const error = t.throws(() => parsedCloud(options, "dev"), { instanceOf: ConfigError });
  t.true(pulumi.RunError.isInstance(error));
  t.is(error.lines.length, 2);
  t.is(error.message.split("\n").length, 3);
  t.true(error.message.startsWith("the configuration of stack dev has 2 errors:\n"));
});

test("no secret is ever in a message", (t) => {
  for (const [path, value] of [
    ["seed", "hunter2"],
    ["seed", 424242],
    ["secrets.keystone-db", "hunter 2 hunter"],
    ["secrets.keystone-db", 424242],
    ["secrets.keystone-db", ["hunter2"]],
    ["secrets", "hunter2"],
  ] as const) {
    const options = validOptions();
    set(options, path, value);
    const lines = mistakesIn(options);
    t.is(lines.length, 1, path);
    t.notRegex(lines.join(), /hunter|424242/);
  }
});

// ---- What a valid configuration becomes ------------------------------------------------------------------------

test("the stack files of the repository are valid", (t) => {
  // Git ignores Pulumi.local*.yaml.
  const files = readdirSync(path.join(__dirname, "../..")).filter((file) =>
    /^Pulumi\.(?!local)[\w-]+\.yaml$/.test(file),
  );
  t.true(files.includes("Pulumi.dev.yaml") && files.includes("Pulumi.controllers.yaml"));
  for (const file of files) t.deepEqual(mistakesIn(readStackFile(file)), [], file);
});

test("floating addresses are the upper half of the external network, without its last address, where they are not set", (t) => {
  const pool = (cidr: string) => {
    const options = readStackFile("test/fixtures/config/valid-smallest.yaml");
    set(options, "networks.external.cidr", cidr);
    const base = cidr.replace(/\d+\/.*/, "");
    set(options, "vips.public", `${base}5`);
    // Hosts where the smallest network has room for them.
    [2, 3, 4].forEach((id, i) => {
      set(options, `hosts[${i}].id`, id);
    });
    return parsedCloud(options, "dev").content.floatingPool;
  };
  t.deepEqual(pool("10.77.3.0/24"), { start: "10.77.3.128", end: "10.77.3.253" });
  t.deepEqual(pool("10.90.0.0/16"), { start: "10.90.128.0", end: "10.90.255.253" });
  t.deepEqual(pool("10.77.3.0/28"), { start: "10.77.3.8", end: "10.77.3.13" });
});

test("floating addresses are nobody's business in a cloud without guests, or without content", (t) => {
  const options = validOptions();
  // net1 is at 10.77.3.200.
  set(options, "content.floatingPool", undefined);
  t.is(mistakesIn(options).length, 1);
  set(options, "content.enabled", false);
  t.deepEqual(mistakesIn(options), []);
  const controllers = readStackFile("Pulumi.controllers.yaml");
  set(controllers, "vips.public", "10.81.3.200");
  t.deepEqual(mistakesIn(controllers), []);
});

test("an option of a block leaves the block's other defaults", (t) => {
  const options = validOptions();
  set(options, "galera.applierThreads", 2);
  const { galera } = parsedCloud(options, "dev");
  t.is(galera.applierThreads, 2);
  t.is(galera.gcacheMiB, 128);
});

test("a host without a failure domain is one by itself", (t) => {
  const options = validOptions();
  set(options, "hosts[3].failureDomain", undefined);
  t.is(parsedCloud(options, "dev").hosts[3]!.failureDomain, "cmp1");
});

test("all in one failure domain is accepted: there is nothing to spread over", (t) => {
  const options = validOptions();
  for (const i of [0, 1, 2, 3, 4]) {
    set(options, `hosts[${i}].failureDomain`, "rack1");
  }
  t.deepEqual(mistakesIn(options), []);
});

test("the machine that runs the lab may be a network's router", (t) => {
  const options = validOptions();
  set(options, "networks.external.gateway", "10.77.3.1");
  t.is(parsedCloud(options, "dev").networks.external.gateway, "10.77.3.1");
});

// ---- Hosts that exist -------------------------------------------------------------------------------------------

const example = (): Options => readStackFile("Pulumi.production.example.yaml");

test("no default that is tuned for a lab reaches real servers", (t) => {
  const { corosync, galera, database, ceph, nova, neutron } = parsedCloud(example(), "production");
  t.is(corosync.token, 3000);
  t.like(galera, { gcacheMiB: 1024, applierThreads: 8, joinTimeoutSeconds: 900 });
  t.is(database.poolOverflow, 50);
  t.like(ceph, {
    heartbeatSeconds: 6,
    heartbeatGraceSeconds: 20,
    monitorLeaseSeconds: 5,
    adjustHeartbeatGrace: true,
  });
  t.like(nova, { virtType: "kvm", reservedHostMemoryMiB: 4096 });
  t.like(neutron, { datapath: "kernel", ovnElectionMs: 10000 });
});

test("a real cloud that sets one of these options keeps working", (t) => {
  const options = example();
  set(options, "ceph.heartbeatGraceSeconds", 7);
  const { ceph } = parsedCloud(options, "production");
  t.like(ceph, { heartbeatSeconds: 2, heartbeatGraceSeconds: 7 });
});

test("a small virtual machine has memory left for servers", (t) => {
  const options = readStackFile("Pulumi.libvirt.yaml");
  t.is(parsedCloud(options, "vm").nova.reservedHostMemoryMiB, 1024);
  set(options, "libvirt.sizes.compute.memoryMiB", 65536);
  t.is(parsedCloud(options, "vm").nova.reservedHostMemoryMiB, 4096);
});

test("a host's word for an interface, account or port goes before the common one", (t) => {
  const options = example();
  set(options, "hosts[0].nics.tunnel", { name: "eno7" });
  set(options, "hosts[0].ssh.user", "root");
  set(options, "hosts[0].bmc.port", 6230);
  set(options, "hosts[0].bmc.cipher", 3);
  set(options, "hosts[2].bmc.protocol", "redfish");
  set(options, "inventory.ssh.bastion", {
    address: "bastion.example.org",
    hostKey: HOST_KEY,
  });
  const cloud = parsedCloud(options, "dev");
  t.is(cloud.hosts[0]!.ports.tunnel?.name, "eno7");
  t.is(cloud.hosts[1]!.ports.tunnel?.name, "bond0.120");
  t.deepEqual([cloud.hosts[0]!.ssh.user, cloud.hosts[1]!.ssh.user], ["root", "deploy"]);
  t.deepEqual(
    cloud.hosts.slice(0, 3).map(({ bmc }) => bmc?.port),
    [6230, 623, 443],
  );
  t.deepEqual([cloud.hosts[0]!.bmc?.cipher, cloud.hosts[1]!.bmc?.cipher], [3, 17]);
  t.deepEqual(cloud.inventory.bastion, {
    address: "bastion.example.org",
    port: 22,
    user: "root",
    hostKey: HOST_KEY,
  });
});

// ---- Certificates --------------------------------------------------------------------------------------------

/** The development cloud by TLS, with certificates in a folder of the test's own. */
function withTls(t: ExecutionContext, files: Readonly<Record<string, string>>, tls: Options) {
  const folder = temporaryFolder(t);
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(folder, name), text);
  return { stack: { ...readStackFile("Pulumi.five.yaml"), tls }, folder };
}

const FIVE = readFileSync(path.join(ROOT, "test/fixtures/tls/five.pem"), "utf8");

test("a certificate is for the name that clients use", (t) => {
  const files = { "a.pem": FIVE };
  const own = { certificate: "a.pem", authority: "a.pem" };
  const good = withTls(t, files, { ...own, name: "cloud.north.example" });
  t.deepEqual(parseSource(withFiles(BUILT_IN, good.stack, good.folder), names).tls, {
    authority: FIVE,
    certificate: FIVE,
    name: "cloud.north.example",
  });
  const bad = withTls(t, files, { certificate: "a.pem", authority: "b.pem" });
  t.deepEqual(mistakesIn(bad.stack, bad.folder), [
    "openstack-ha:tls.authority: b.pem does not exist. Fix: set the path of a .pem file, from the project's folder",
    "openstack-ha:tls.certificate: a.pem is not for 10.77.3.10, but for DNS:cloud.north.example, DNS:api.north.example. Fix: set tls.name to a name of the certificate, or get one for vips.public",
  ]);
});

test("a machine claims no address where it has no port", (t) => {
  const stack = example();
  const { external, ...networks } = stack.networks as Record<string, Options>;
  const small = {
    ...stack,
    networks: {
      ...networks,
      external: { ...external, cidr: "203.0.113.0/28", gateway: "203.0.113.14" },
    },
    vips: { ...(stack.vips as Options), public: "203.0.113.2" },
    content: {
      ...(stack.content as Options),
      floatingPool: { start: "203.0.113.3", end: "203.0.113.10" },
    },
  };
  t.deepEqual(mistakesIn(small), []);
});

test("a file that is no certificate, or has a key in it, is refused", (t) => {
  const key = `-----BEGIN PRIVATE KEY-----\nMIG\n-----END PRIVATE KEY-----\n`;
  const files = { "a.pem": "nothing\n", "b.pem": FIVE + key };
  const { stack, folder } = withTls(t, files, { certificate: "a.pem", authority: "b.pem" });
  t.deepEqual(
    mistakesIn(stack, folder).map((line) => line.split(". Fix: ")[0]),
    [
      "openstack-ha:tls.certificate: a.pem contains no certificate",
      "openstack-ha:tls.authority: b.pem contains a private key, which every preview would show",
    ],
  );
  const cut = FIVE.replace(/\n.{20}/, "\n");
  const broken = withTls(t, { "a.pem": cut }, { certificate: "a.pem" });
  t.regex(
    mistakesIn(broken.stack, broken.folder).join("\n"),
    /^openstack-ha:tls\.certificate: a\.pem cannot be read \(.*\)\. Fix: use a file in PEM$/,
  );
});

/** The example with its hosts in a file, in a folder of the test's own. */
function withFile(
  t: ExecutionContext,
  change: (inventory: Options) => void = () => undefined,
): { readonly stack: Options; readonly folder: string } {
  const { hosts, inventory, ...stack } = example();
  const content: Options = { hosts, ...(inventory as Options) };
  change(content);
  const folder = temporaryFolder(t);
  mkdirSync(path.join(folder, "inventory"));
  cpSync(path.join(ROOT, "tls"), path.join(folder, "tls"), { recursive: true });
  writeFileSync(path.join(folder, "inventory/prod.yaml"), stringify(content));
  return { stack: { ...stack, inventory: { file: "inventory/prod.yaml" } }, folder };
}

test("hosts in a file of their own give the same cloud", (t) => {
  const { stack, folder } = withFile(t);
  t.deepEqual(
    parseSource(withFiles(BUILT_IN, stack, folder), names),
    parsedCloud(example(), "dev"),
  );
});

test("mistakes in the file are told by its name and the key there, with the words of the stack's file", (t) => {
  const { stack, folder } = withFile(t, (inventory) => {
    set(inventory, "hosts[1].id", 11);
    set(inventory, "nics.storage.nmae", "x");
    set(inventory, "ssh.user", "a b");
  });
  set(stack, "vips.public", "10.20.7.10");
  t.deepEqual(
    mistakesIn(stack, folder).map((line) => line.split(". Fix: ")[0]),
    [
      'inventory/prod.yaml: ssh.user: "a b" is not a user name',
      "inventory/prod.yaml: nics.storage.nmae: there is no such option",
      "inventory/prod.yaml: hosts[1].id: 11 is already used by host ctl1",
      "openstack-ha:vips.public: 10.20.7.10 is not a host address of the external network 203.0.113.0/24",
    ],
  );
});

test("hosts are in one place, and the file is there and can be read", (t) => {
  const { stack, folder } = withFile(t);
  t.deepEqual(mistakesIn({ ...stack, hosts: [] }, folder), [
    "openstack-ha:hosts: it belongs in inventory/prod.yaml, because inventory.file is set. Fix: move it there",
  ]);
  set(stack, "inventory.file", "inventory/none.yaml");
  t.deepEqual(mistakesIn(stack, folder), [
    "openstack-ha:inventory.file: inventory/none.yaml does not exist. Fix: set the path of a YAML file with the hosts, from the project's folder",
  ]);
  writeFileSync(path.join(folder, "inventory/none.yaml"), "hosts: [");
  t.regex(mistakesIn(stack, folder)[0]!, /^inventory\/none\.yaml:1: invalid YAML \(.+\)\. Fix: /);
});

// ---- The schema -----------------------------------------------------------------------------------------------

test("an editor with config.schema.json accepts the stack files and sees mistakes of form", (t) => {
  const schema = z.fromJSONSchema(JSON.parse(stackFileSchema(project)) as never);
  const accepts = (options: Options): boolean =>
    schema.safeParse(parse(stackFileText(options))).success;
  t.true(accepts(validOptions()));
  t.true(accepts({ ...validOptions(), seed: { secure: "v1:abc" } }));
  t.false(accepts({ ...validOptions(), seed: SEED }), "a seed in clear text");
  for (const name of [
    "option-misspelt-in-block",
    "mtu-too-small",
    "hosts-missing",
    "role-unknown",
  ]) {
    t.false(accepts(fixtures.find((fixture) => fixture.name === name)!.options), name);
  }
});

test("every option is described, and a default in words is the default in fact", (t) => {
  let options = 0;
  const walk = (node: JsonSchema, path: string): void => {
    t.truthy(node.description, `${path} has no description`);
    if (node.default !== undefined && !node.properties && !node.additionalProperties) {
      options++;
      const { description = "" } = node;
      if (Array.isArray(node.default)) {
        // Of a list, the names of its items.
        const said = /Default: ([^;]+)\.$/.exec(description)?.[1]?.split(", ") ?? [];
        t.deepEqual(
          said,
          (node.default as ({ name: string } | string)[]).map((each) =>
            typeof each === "string" ? each : each.name,
          ),
          path,
        );
      } else {
        const said = /Default(?: in the lab)?:? ([^\s,]+?)[.,:;]?(?=[\s,]|$)/.exec(
          description,
        )?.[1];
        t.is(
          said,
          typeof node.default === "string" ? node.default : JSON.stringify(node.default),
          path,
        );
      }
    }
    for (const [name, inner] of Object.entries(node.properties ?? {})) {
      walk(inner, path === "" ? name : `${path}.${name}`);
    }
    if (node.items?.properties) {
      walk({ description: "an item", ...node.items }, `${path}[]`);
    }
  };
  walk({ description: "all", ...jsonSchema(BUILT_IN) }, "");
  t.true(options > 70, `${options} options with a default`);
});

test("what a lab sets differently has another default elsewhere, and is described", (t) => {
  const properties = jsonSchema(BUILT_IN).properties ?? {};
  const lab = withLabDefaults({}) as Record<string, Record<string, unknown>>;
  for (const [option, value] of Object.entries(LAB_DEFAULTS)) {
    const [block = "", name = ""] = option.split(".");
    const { default: elsewhere, description } = properties[block]?.properties?.[name] ?? {};
    t.not(elsewhere, value, option);
    t.is(lab[block]?.[name], value, option);
    t.true(description?.endsWith(` In the lab ${value}.`), option);
  }
});

// ---- The stack ------------------------------------------------------------------------------------------------

/** As Pulumi hands a stack's configuration over: text, lists and maps as JSON. */
function setStack(options: Options, secretKeys: readonly string[] = []): void {
  const config = Object.entries(options).map(([name, value]) => [
    `${project}:${name}`,
    typeof value === "string" ? value : JSON.stringify(value),
  ]);
  pulumi.runtime.setAllConfig(
    { ...Object.fromEntries(config), "pulumi:tags": "{}", "command:unknown": "1" } as Record<
      string,
      string
    >,
    secretKeys.map((name) => `${project}:${name}`),
  );
}

test.before(async () => {
  await pulumi.runtime.setMocks(
    {
      newResource: ({ name, inputs }) => ({ id: name, state: inputs as object }),
      call: ({ inputs }) => inputs as object,
    },
    project,
    "dev",
    true,
  );
});

test.serial("loadCloud reads the stack, and leaves other namespaces alone", (t) => {
  setStack({ ...validOptions(), seed: SEED }, ["seed"]);
  t.deepEqual(loadCloud(BUILT_IN), parsedCloud({ ...validOptions(), seed: SEED }, "dev"));
});

test.serial("loadCloud sees options that pulumi.Config would not", (t) => {
  setStack({ ...validOptions(), galeraa: {} });
  t.throws(() => loadCloud(BUILT_IN), {
    instanceOf: ConfigError,
    message: /openstack-ha:galeraa: there is no such option\. Fix: did you mean galera\?/,
  });
});

test.serial("a seed in clear text is refused", (t) => {
  setStack({ ...validOptions(), seed: SEED });
  const error = t.throws(() => loadCloud(BUILT_IN), { instanceOf: ConfigError });
  t.regex(
    error.lines.join("\n"),
    /^openstack-ha:seed: it is stored in clear text.*\.\/cloud config set seed --secret -s dev/,
  );
  t.notRegex(error.message, new RegExp(SEED));
});

test.serial("an encrypted option is refused, if the state would have it in clear text", (t) => {
  setStack({ ...validOptions(), seed: SEED }, ["seed", "region"]);
  const error = t.throws(() => loadCloud(BUILT_IN), { instanceOf: ConfigError });
  t.regex(
    error.lines.join("\n"),
    /^openstack-ha:region: is encrypted, but .* Fix: write it in clear text/,
  );
});

test.serial("secrets in clear text are named, each with the command for it", (t) => {
  setStack({ ...validOptions(), seed: SEED, secrets: { "keystone-db": SEED } }, ["seed"]);
  const error = t.throws(() => loadCloud(BUILT_IN), { instanceOf: ConfigError });
  t.deepEqual(error.lines, [
    "openstack-ha:secrets.keystone-db: it is stored in clear text, so anyone who saw the file may know it. Fix: " +
      "set a new one: ./cloud config set secrets.keystone-db --secret -s dev",
  ]);
  // As the file has them, some encrypted and some not.
  t.deepEqual(clearParts({ a: { secure: "v1:abc" }, b: SEED, c: { d: SEED } }, "secrets"), [
    "secrets.b",
    "secrets.c.d",
  ]);
  t.deepEqual(clearParts({ secure: "v1:abc" }, "secrets"), []);
  t.deepEqual(clearParts(undefined, "seed"), []);
  t.deepEqual(clearParts({}, "secrets"), []);
});

test("an option under a misspelt namespace is named, not missed; other namespaces are left alone", (t) => {
  const error = t.throws(
    () =>
      ownOptions({ "openstackha:vips": {}, [`${project}:region`]: "R" }, names, {
        catalogue: BUILT_IN,
        project,
      }),
    {
      instanceOf: ConfigError,
    },
  );
  t.deepEqual(error.lines, [
    "openstack-ha:vips: it is written as openstackha:vips. Fix: write it with the namespace openstack-ha",
  ]);
  t.deepEqual(
    ownOptions({ "openstack:region": "A", "aws:region": "B", [`${project}:region`]: "R" }, names, {
      catalogue: BUILT_IN,
      project,
    }),
    { region: "R" },
  );
});

test("the cloud holds no secret", (t) => {
  const secrets = { "keystone-db": "correct-horse-battery" };
  const text = JSON.stringify(parsedCloud({ ...validOptions(), seed: SEED, secrets }, "dev"));
  t.notRegex(text, /correct-horse/);
  t.false(text.includes(SEED));
});

// ---- Properties -----------------------------------------------------------------------------------------------

const anyCloud = validCloud(12);

function hostsOf(options: Options): { name: string; id: number; roles: string[] }[] {
  return options.hosts as never;
}

test("property: a valid cloud is accepted, and every address of a network has one owner", async (t) => {
  await fc.assert(
    fc.property(anyCloud, (options) => {
      const cloud: Cloud = parsedCloud(options, "dev");
      for (const network of networkNames) {
        const cidr = parseCidr(cloud.networks[network].cidr)!;
        const addresses = [
          cloud.lab.machineAddresses[network],
          ...cloud.hosts.map((host) => host.addresses[network]),
          ...(network === "management"
            ? [cloud.vips.internal, ...cloud.hosts.map(({ bmc }) => bmc!.address)]
            : []),
          ...(network === "external" ? [cloud.vips.public] : []),
        ];
        if (new Set(addresses).size !== addresses.length) return false;
        if (!addresses.every((text) => isHostAddress(cidr, parseAddress(text)!))) return false;
      }
      return cloud.hosts.every((host, i) => i === 0 || cloud.hosts[i - 1]!.id < host.id);
    }),
  );
  t.pass();
});

const reversed = (options: Options): Options =>
  Object.fromEntries(Object.entries(options).reverse());

test("property: the order of the hosts, and of the options, changes nothing", async (t) => {
  await fc.assert(
    fc.property(anyCloud, (options) => {
      const turned = reversed(options);
      for (const block of ["networks", "vips"]) turned[block] = reversed(options[block] as Options);
      turned.hosts = hostsOf(options).map(reversed).reverse();
      // As text: the order of keys counts too, because files are written from it.
      t.is(JSON.stringify(parsedCloud(turned, "dev")), JSON.stringify(parsedCloud(options, "dev")));
    }),
  );
});

test("property: whatever is written, the answer is a list of mistakes and never a crash", async (t) => {
  const options = validOptions();
  await fc.assert(
    fc.property(
      fc.oneof(
        fc.anything(),
        // A valid cloud with anything in the place of one of its parts.
        fc
          .tuple(
            fc.constantFrom(...Object.keys(jsonSchema(BUILT_IN).properties ?? {})),
            fc.anything(),
          )
          .map(([name, value]) => ({ ...options, [name]: value })),
        fc
          .tuple(
            fc.constantFrom("id", "name", "roles", "addresses", "failureDomain"),
            fc.anything(),
          )
          .map(([name, value]) => ({
            ...options,
            hosts: [
              ...(options.hosts as object[]),
              { name: "x", id: 99, roles: ["compute"], [name]: value },
            ],
          })),
      ),
      (raw) =>
        mistakesIn(raw).every(
          (line) => line.startsWith("openstack-ha:") && line.includes(". Fix: "),
        ),
    ),
    { numRuns: 500 },
  );
  t.pass();
});

// ---- IPv4 and spelling ----------------------------------------------------------------------------------------

test("property: an address survives being a number", async (t) => {
  await fc.assert(fc.property(fc.ipV4(), (text) => formatAddress(parseAddress(text)!) === text));
  t.pass();
});

test("addresses and networks that are none", (t) => {
  for (const text of [
    "",
    "10.0.0",
    "10.0.0.0.0",
    "10.0.0.256",
    "10.0.0.01",
    "10.0.0.-1",
    "10.0.0.1 ",
    "a.b.c.d",
    "1e1.0.0.0",
  ]) {
    t.is(parseAddress(text), undefined, text);
  }
  for (const text of [
    "10.0.0.0",
    "10.0.0.0/",
    "10.0.0.0/33",
    "10.0.0.0/08",
    "/24",
    "10.0.0.0/24/24",
  ]) {
    t.is(parseCidr(text), undefined, text);
  }
});

test("network arithmetic at the edges", (t) => {
  const whole = parseCidr("0.0.0.0/0")!;
  t.is(whole.last, 0xffffffff);
  t.is(formatAddress(whole.last), "255.255.255.255");
  t.is(formatCidr(parseCidr("192.168.255.255/17")!), "192.168.128.0/17");
  t.true(overlap(parseCidr("10.0.0.0/23")!, parseCidr("10.0.1.0/24")!));
  t.false(overlap(parseCidr("10.0.0.0/24")!, parseCidr("10.0.1.0/24")!));
  const small = parseCidr("10.0.0.8/30")!;
  t.deepEqual(
    [8, 9, 10, 11, 12].map((last) => isHostAddress(small, parseAddress(`10.0.0.${last}`)!)),
    [false, true, true, false, false],
  );
});

test("did you mean", (t) => {
  const words = ["hosts", "haproxy", "id", "secretVersions", "secrets"];
  t.is(didYouMean("host", words), "hosts");
  t.is(didYouMean("hsots", words), "hosts");
  t.is(didYouMean("HAProxy", words), "haproxy");
  t.is(didYouMean("secretVersion", words), "secretVersions");
  t.is(didYouMean("di", words), "id");
  t.is(didYouMean("vlan", words), undefined);
  t.is(didYouMean("x", words), undefined, "a short word is near to everything");
});
