import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { findingsInCloud, previewOf, resourcesOf } from "../../cli/operations/drift/cloud";
import { previewPlan } from "../../cli/operations/drift/repair";
import { PACKAGE } from "../../components/util/paths";
import { CLOUD } from "../../components/core/state";
import { password } from "../../components/secrets";
import { nameOf, parsePlan, type PlanStep } from "../../plan/plan";
import { optionsOf, SEED } from "../fixtures/config/fixtures";
import { losses, preview } from "./released/judge";
import { differences, digests, LAST_RELEASE, onlyFixedSteps, RENEWED } from "./released/last";
import { readRecording, type Recording, Site, STACK, STACK_FILE } from "./released/site";

// The real engine previews the current code against the states that releases left. To add a release, see released/record.ts.

/** Only the state forgets this volume (retainOnDelete). The hosts' disks stay on it. */
const FORMER_IMAGE = /^delete libvirt-base-/;

/** The public key of an existing server is in the file for SSH, and no longer among the secrets. */
const PUBLIC_KEY = /^secret base-secrets-\S+ stdin\.ssh-known-/;

/** Each earlier release, with the losses that do its clouds no harm. */
const RELEASES: Readonly<Record<string, readonly RegExp[]>> = {
  a54220de: [RENEWED],
  "58e6c2a": [FORMER_IMAGE, PUBLIC_KEY],
  "406dae8": [
    FORMER_IMAGE,
    PUBLIC_KEY,
    // The command that built the test image. Deleting it runs nothing.
    /^delete content-guest$/,
  ],
};

for (const [commit, harmless] of Object.entries(RELEASES)) {
  for (const backend of ["lab", "libvirt", "inventory"]) {
    test.serial(`${backend} of ${commit} keeps its hosts, data, secrets and outputs`, async (t) => {
      const found = losses(await preview(readRecording(`${commit}-${backend}`)));
      t.deepEqual(
        found.filter((line) => !harmless.some((each) => each.test(line))),
        [],
      );
    });
  }
}

// last-release.test.ts has the lab that `init` wrote.
for (const backend of ["lab", "libvirt", "inventory"]) {
  test.serial(
    `${backend} of ${LAST_RELEASE} keeps its URNs, and only fixed steps change`,
    onlyFixedSteps,
    backend,
  );
}

for (const backend of ["lab", "libvirt"]) {
  test.serial(
    `${backend} of a54220de keeps its accounts and networks when ctl1 is reinstalled`,
    async (t) => {
      const { files, state } = readRecording(`a54220de-${backend}`);
      const text = files[STACK_FILE]!.replace(/^( +)- name: ctl1$/m, "$&\n$1  rebuild: 2");
      const { steps } = await preview({ files: { ...files, [STACK_FILE]: text }, state });
      const replaced = steps.filter(({ op }) => op === "replace").map(({ urn }) => nameOf(urn));
      t.true(replaced.includes("base-configure-ctl1"));
      t.deepEqual(
        replaced.filter((name) => !name.endsWith("-ctl1")),
        [],
      );
    },
  );
}

test.serial("an older stack is refused until migrate has run, which can run twice", async (t) => {
  const [{ files, state }, site] = [readRecording("406dae8-lab"), new Site(PACKAGE)];
  t.teardown(() => {
    site.close();
  });
  const text = `${files[STACK_FILE]!.replace("config:\n", "$&  openstack-ha:nova: {debug: true}\n")}# mine\n`;
  await site.restore({ files: { ...files, [STACK_FILE]: text }, state });
  const read = (file: string): string => fs.readFileSync(path.resolve(site.work, file), "utf8");
  await t.throwsAsync(site.pulumi("up", "--yes", "--skip-preview"), {
    message: /nova\.debug: this option is from before version 0\.5\.0\. Fix: \.\/cloud migrate/,
  });
  const checked = await site.cloud("migrate", "--check");
  t.is(checked.status, 1, checked.stderr);
  t.regex(checked.stdout, /^- {2}openstack-ha:nova: /m);
  t.is(read(STACK_FILE), text);

  const copies = /^Migrated\. (\S+) has/m.exec(await site.migrate())![1]!;
  t.is(read(`${copies}/${STACK_FILE}`), text);
  t.false(read(`${copies}/state.json`).includes(CLOUD));
  t.like(optionsOf(read(STACK_FILE)), {
    config: { "nova.conf": { DEFAULT: { debug: true } } },
    nova: undefined,
    release: "2025.1",
    security: { tls: "off" },
  });
  t.regex(read(STACK_FILE), /# mine/);
  t.false((await site.pulumi("stack", "export")).includes(SEED));
  t.regex(await site.migrate(), /nothing to migrate/);

  // Only the state is older now.
  await site.pulumi("stack", "import", "--file", path.resolve(site.work, copies, "state.json"));
  const message = /the state is from before version 0\.5\.0\. Fix: \.\/cloud migrate/;
  await t.throwsAsync(site.pulumi("up", "--yes", "--skip-preview"), { message });
  t.regex((await site.cloud("credentials")).stderr, message);
});

test("a recorded stack file leaves the release and TLS to the defaults of its time", (t) => {
  const { release, security } = optionsOf(readRecording("a54220de-lab").files[STACK_FILE]!);
  t.deepEqual([release, security], [undefined, undefined]);
});

test.serial("an aliased URN and a changed step, also in a bundle, are refused", async (t) => {
  // As if the release had named the cloud in another way, and had given two steps another input.
  const text = JSON.stringify(readRecording("a54220de-lab"))
    .replaceAll(`${CLOUD}::cloud"`, `${CLOUD}::former"`)
    .replaceAll("timeout connect 1s", "timeout connect 2s")
    .replaceAll("metadata_proxy_shared_secret", "former");
  const previewed = await preview(JSON.parse(text) as Recording);
  const found = differences(previewed);
  for (const line of [
    `gone urn:pulumi:${STACK}::openstack-ha::${CLOUD}::former`,
    `new urn:pulumi:${STACK}::openstack-ha::${CLOUD}::cloud`,
    "update haproxy-configure-ctl1 stdin",
    "update neutron-metadata-configure-cmp1 stdin",
  ])
    t.true(found.includes(line), `expected ${line}, got ${found.join(", ")}`);

  // As if this code changed one of those steps further.
  const steps = JSON.stringify(previewed.steps).replaceAll("connect 1s", "connect 3s");
  const further = digests({ ...previewed, steps: JSON.parse(steps) as PlanStep[] });
  const pinned = /^update haproxy-configure stdin .*/m.exec(digests(previewed))![0];
  t.false(further.includes(pinned));
});

test.serial("drift can preview the cloud's resources while steps await their bundle", async (t) => {
  const [recording, site] = [readRecording("58e6c2a-lab"), new Site(PACKAGE)];
  t.teardown(() => {
    site.close();
  });
  await site.restore(recording);
  await site.migrate();
  const { deployment } = JSON.parse(
    await site.pulumi("stack", "export", "--show-secrets"),
  ) as Recording["state"];
  const resources = resourcesOf(deployment.resources);
  const plan = async (flags: readonly string[]) =>
    parsePlan(await site.pulumi("preview", "--json", ...flags));
  const { steps } = await previewOf(resources, plan);
  t.true(steps.some(({ op, urn }) => `${op} ${nameOf(urn)}` === "delete nova-compute-start-cmp1"));
  t.deepEqual(findingsInCloud({ steps }, resources), []);
  const repairs = resources.map(({ urn }) => ({ name: nameOf(urn), urn, why: "it is gone" }));
  await t.throwsAsync(
    previewPlan(STACK, resources, { left: [], resources: repairs, steps: [] }, plan),
    {
      message: /^the repair would also delete \S+-cmp1\. Fix: run `\.\/cloud up` first$/,
    },
  );
});

test.serial(
  "a plan that loses a host, a disk, a subnet, a secret or an output is refused",
  async (t) => {
    const novaPassword = password({ seed: SEED, stack: STACK, name: "nova", version: 1 });
    // As if the release had named and derived these in another way.
    const text = JSON.stringify(readRecording("58e6c2a-libvirt"))
      .replaceAll(`"name":"${STACK}-cmp1"`, '"name":"cmp1"')
      .replaceAll("::libvirt-store-ctl2", "::libvirt-osd-ctl2")
      .replaceAll('"cidr":"10.85.3.0/24"', '"cidr":"10.85.2.0/23"')
      .replaceAll(novaPassword, "another")
      .replaceAll('"adminPassword":', '"rootPassword":')
      // The program itself would refuse these two.
      .replace(
        "config:\\n",
        "$&  openstack-ha:consent: [delete libvirt-osd-ctl2, replace content-subnet-external]\\n",
      );
    const found = losses(await preview(JSON.parse(text) as Recording));
    for (const line of [
      "replace libvirt-domain-cmp1",
      "delete libvirt-osd-ctl2",
      "replace content-subnet-external",
      "secret base-secrets-ctl1 stdin.nova.value",
      "secret registration-user-nova password",
      "output.rootPassword",
    ])
      t.true(found.includes(line), `expected ${line}, got ${found.join(", ")}`);
  },
);
