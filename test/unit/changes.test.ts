import test from "ava";
import fc from "fast-check";
import type { Cloud } from "../../components/config";
import { type JsonSchema, jsonSchema } from "../../components/config/schema";
import { nameOf } from "../../components/core/state";
import { optionRefusals } from "../../components/guards/changes/consent";
import { dataRefusals, plannedKey } from "../../components/guards/changes/data";
import { Meaning, type Meanings, WHOLE } from "../../components/guards/changes/meaning";
import { MEANINGS } from "../../components/guards/changes/table";
import { keptSecretRefusals, keptSecrets } from "../../components/guards/seed";
import { BUILT_IN } from "../../components/services";
import { type Options, SEED, set } from "../fixtures/config/fixtures";
import { Recorded } from "./support/edits";

const [inventory, libvirt, lab, init] = ["inventory", "libvirt", "lab", "init"].map(
  (name) => new Recorded(`d0b33afd-${name}`),
) as [Recorded, Recorded, Recorded, Recorded];

function edited({ options }: Recorded, changes: Options): Options {
  for (const [path, value] of Object.entries(changes)) set(options, path, value);
  return options;
}

/** Options without a meaning, and meanings without an option. */
function mismatches(
  schema: JsonSchema,
  known: Meaning | Meanings | undefined,
  path = "",
): string[] {
  const named = schema.additionalProperties as JsonSchema | undefined;
  if (named?.properties && !(known instanceof Meaning))
    return mismatches(named, known?.["*"], `${path}.*`);
  const parts = schema.properties ?? schema.items?.properties;
  if (!parts) return known instanceof Meaning ? [] : [`${path} has no meaning`];
  if (!known || known instanceof Meaning)
    return [`${path} needs a meaning for each of its options`];
  return [
    ...Object.entries(parts).flatMap(([name, part]) =>
      mismatches(part, known[name] ?? known["*"], `${path}.${name}`),
    ),
    ...Object.keys(known)
      .filter((name) => ![WHOLE, "*"].includes(name) && !(name in parts))
      .map((name) => `${path}.${name} is no option`),
    ...(schema.items && !(WHOLE in known) ? [`${path} has no meaning for a whole entry`] : []),
  ];
}

test("each option says in components/guards/changes/table.ts what its change means", (t) => {
  t.deepEqual(mismatches(jsonSchema(BUILT_IN), MEANINGS), []);
});

test("an option that the table lacks is refused", (t) => {
  const cloud = lab.cloud(lab.options);
  const next = { ...cloud, ceph: { ...cloud.ceph, shiny: true } };
  t.regex(optionRefusals(cloud, next).join(), /^ceph\.shiny: it can't be set/);
});

test("the recorded stacks pass as they are", (t) => {
  for (const each of [inventory, libvirt, lab, init]) t.deepEqual(each.refusals(each.options), []);
});

const TWO = { "ceph.replicas": 2, "ceph.minReplicas": 1 };
const noDisks = Object.fromEntries([3, 4, 5].map((i) => [`hosts[${i}].disks`, []]));

// prettier-ignore
const CARELESS: readonly (readonly [string, Recorded, Options, RegExp])[] = [
  ["a lost backend line", libvirt, { backend: undefined }, /backend: is missing/],
  ["another backend", libvirt, { backend: "lab", libvirt: undefined }, /^backend: it can't change from libvirt to lab/m],
  ["no disks on all storage hosts", inventory, noDisks, /"remove hosts\.sto3\.disks\.\/dev\//],
  ["another external network", lab, { "networks.external": { cidr: "10.9.3.0/24" }, "vips.public": "10.9.3.10" }, /^networks\.external\.cidr: it can't change/m],
  ["another tunnel network", lab, { "networks.tunnel.cidr": "10.9.1.0/24" }, /^networks\.tunnel\.cidr: it can't change/],
  ["another region", inventory, { region: "Two" }, /^region: it can't change from RegionOne to Two/],
  ["a removed service", inventory, { services: ["heat"] }, /encrypted volumes can't be attached.*"remove services\.barbican"/],
  ["two replicas", inventory, TWO, /"set ceph\.replicas to 2"/],
  ["a smaller floating pool", inventory, { "content.floatingPool.end": "203.0.113.120" }, /^content\.floatingPool\.end/],
  ["no content", lab, { "content.enabled": false }, /"set content\.enabled to false"/],
  ["a shorter memory", lab, { "housekeeping.keepDeletedDays": 9 }, /forget older records/],
  ["another pool by config", lab, { config: { "nova.conf": { libvirt: { images_rbd_pool: "x" } } } }, /no longer find its data/],
];

for (const [title, recorded, changes, expected] of CARELESS)
  test(`${title} is refused`, (t) => {
    t.regex(recorded.refusals(edited(recorded, changes)).join("\n"), expected);
  });

test("everyday changes need no consent", (t) => {
  const changes = {
    "haproxy.fall": 5,
    "hosts[3].disks[0]": "/dev/disk/by-id/new",
    "hosts[3].replacedDisks": 1,
    "housekeeping.keepDeletedDays": 365,
    "content.flavors": [],
    services: ["heat", "barbican", "designate"],
    config: { "nova.conf": { DEFAULT: { debug: true } } },
    backup: "None",
    "monitoring.receivers": "none",
  };
  t.deepEqual(inventory.refusals(edited(inventory, changes)), []);
});

test("a consent allows the change that it names, and can't be given ahead", (t) => {
  const refusals = (changes: Options): string =>
    inventory.refusals(edited(inventory, changes)).join("\n");
  const consent = [
    "Remove  services.barbican",
    "set ceph.replicas to 2",
    "set ceph.minReplicas to 1",
  ];
  t.is(refusals({ consent, services: ["heat"], ...TWO }), "");
  t.regex(refusals({ consent, services: [], ...TWO }), /^services\.heat: [^\n]*$/);
  t.regex(
    refusals({ consent }),
    /change "remove services\.barbican".*\n.*"set ceph\.replicas to 2"/,
  );
  t.regex(refusals({ region: "Two", consent: ["set region to Two"] }), /can't change/);
});

test("a password that encrypts data can't be dropped or changed", (t) => {
  const cloud = inventory.cloud(inventory.options);
  const was = { seed: SEED, secrets: { "heat-encryption": "first", nova: "first" } };
  const resources = inventory.state.resources.map((each) =>
    each.outputs?.configuration
      ? { ...each, outputs: { ...each.outputs, keptSecrets: keptSecrets(cloud, was) } }
      : each,
  );
  const refusals = (secrets: Record<string, string>): string =>
    keptSecretRefusals(cloud, { seed: SEED, secrets }, { resources, pending: [] }).join();
  t.is(refusals({ "heat-encryption": "first" }), "");
  t.regex(refusals({}), /^secrets\.heat-encryption: .* is missing/);
  t.regex(refusals({ "heat-encryption": "second" }), /has changed/);
});

/** What the second net says if the plan has all resources as recorded, but for these. Undefined deletes one. */
function net(
  recorded: Recorded,
  changes: Record<string, Options | undefined>,
  options: Options = {},
): string[] {
  const { resources } = recorded.state;
  const planned = resources.flatMap(({ inputs, type, urn }) =>
    nameOf(urn) in changes && !changes[nameOf(urn)]
      ? []
      : [[plannedKey(type, nameOf(urn)), { ...inputs, ...changes[nameOf(urn)] }] as const],
  );
  return dataRefusals(recorded.cloud(edited(recorded, options)), resources, new Map(planned)).map(
    (line) => /"(.*)"/.exec(line)![1]!,
  );
}

test("a resource with data isn't deleted or replaced, whatever the options say", (t) => {
  for (const name of ["libvirt-store-ctl1", "libvirt-root-ctl1", "libvirt-pool-local"])
    t.deepEqual(net(libvirt, { [name]: undefined }), [`delete ${name}`]);
  for (const name of ["lab-host-ctl1", "lab-disk-ctl2", "lab-network", "content-project-demo"])
    t.deepEqual(net(init, { [name]: undefined }), [`delete ${name}`]);
  const subnet = { "content-subnet-external": { cidr: "10.9.3.0/24" } };
  t.deepEqual(net(lab, subnet), ["replace content-subnet-external"]);
  t.deepEqual(net(lab, subnet, { consent: ["replace content-subnet-external"] }), []);
  t.deepEqual(net(lab, {}, { consent: ["delete lab-network"] }), ["delete lab-network"]);
});

test("the second net lets pass what holds nothing, or goes by a procedure or with consent", (t) => {
  const gone = (...names: string[]) => Object.fromEntries(names.map((name) => [name, undefined]));
  t.deepEqual(
    net(lab, gone("content-flavor-m1.nano", "content-image-test", "base-runner-ctl1")),
    [],
  );
  t.deepEqual(net(lab, { "content-subnet-external": { allocationPools: [] } }), []);
  t.deepEqual(net(libvirt, gone("libvirt-root-ctl1"), { "hosts[0].rebuild": 2 }), []);
  const off = { "content.enabled": false, consent: ["set content.enabled to false"] };
  t.deepEqual(net(lab, gone("content-project-demo", "content-network-external"), off), []);
});

test("the image of a service may be replaced or deleted, but not one that the site has given", (t) => {
  const built = lab.state.resources.find(({ urn }) => nameOf(urn) === "content-image-test")!;
  const refusals = (name: string, planned: Options | undefined): string[] => {
    const image = { ...built, urn: built.urn.replace("content-image-test", name) };
    return dataRefusals(
      lab.cloud(lab.options),
      [{ ...image, inputs: { name: "amphora-1", localFilePath: "1/disk.raw" } }],
      new Map(planned && [[plannedKey(image.type, name), planned]]),
    );
  };
  for (const planned of [undefined, { name: "amphora-2", localFilePath: "2/disk.raw" }]) {
    t.deepEqual(refusals("amphora-image", planned), []);
    t.regex(refusals("content-image-amphora-1", planned).join(), /which holds data/);
  }
});

/** What users would miss, written down without the guards' table. */
function belongings({
  backend,
  ceph,
  content,
  hosts,
  networks,
  region,
  services,
  vips,
}: Cloud): string[] {
  return [
    ...[`backend ${backend}`, `region ${region}`, `VIPs ${vips.internal} ${vips.public}`],
    ...Object.entries(networks).map(([name, { cidr }]) => `${name} ${cidr}`),
    ...hosts.flatMap(({ bmc, disks, id, name, rebuild, roles }) =>
      [id, `built ${rebuild}`, bmc?.address, ...disks, ...roles].map((each) => `${name} ${each}`),
    ),
    ...Array.from({ length: ceph.replicas }, (_, i) => `copy ${i}`),
    ...services,
    ...(content.enabled ? ["content"] : []),
  ];
}

// test/engine/edits.test.ts previews such edits with Pulumi's engine.
for (const recorded of [inventory, libvirt, lab, init])
  test(`one deleted or altered line of ${recorded.name} is refused, or loses nothing (slow)`, async (t) => {
    const before = belongings(recorded.cloud(recorded.options));
    const verdicts = new Set<boolean>();
    await fc.assert(
      fc.property(recorded.edits(), ({ text }) => {
        const options = recorded.accepted(text);
        verdicts.add(options === undefined);
        const after = options ? belongings(recorded.cloud(options)) : before;
        return before.every((each) => after.includes(each));
      }),
      { seed: 112, numRuns: 2 * recorded.lines.length },
    );
    t.is(verdicts.size, 2);
  });
