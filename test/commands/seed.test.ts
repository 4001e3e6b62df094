import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { CLOUD, type ResourceState } from "../../components/core/state";
import { Clone } from "./support/clone";

// A clone's first `up` writes the seed into a file that git knows without it.

const PLAIN_UP = 'eval "$(./cloud env)"; pulumi up --yes --skip-preview --stack dev';
const PASSWORD = "a-password-that-was-set-by-hand";
const OTHER = "the-seed-of-another-cloud-0123456789-0123456789";

const clone = new Clone();
const deployed = path.join(clone.outside, "deployed");
let written: string;
let configuration: string;

/** All options, secrets in clear. */
async function options(): Promise<string> {
  return (
    await clone.run(
      "./cloud pulumi config --json --show-secrets | jq -S 'map_values(.objectValue // .value)'",
    )
  ).stdout;
}

test.before(async () => {
  await clone.run("./cloud config set secrets.keystone-db --secret", PASSWORD);
  await clone.run("./cloud up");
  [written, configuration] = [clone.read(), await options()];
  fs.cpSync(clone.own, deployed, { recursive: true });
});

test.after.always(() => {
  clone.remove();
});

test.serial.beforeEach(() => {
  fs.rmSync(clone.own, { recursive: true });
  fs.cpSync(deployed, clone.own, { recursive: true });
  clone.write(written);
});

async function editState(edit: (resources: ResourceState[]) => ResourceState[]): Promise<void> {
  const state = JSON.parse((await clone.run("./cloud pulumi stack export")).stdout) as {
    deployment: { resources: ResourceState[] };
  };
  state.deployment.resources = edit(state.deployment.resources);
  await clone.run("./cloud pulumi stack import", JSON.stringify(state));
}

function asEarlierVersion(resources: ResourceState[]): ResourceState[] {
  const outputs = { seedFingerprints: undefined, stackSecrets: undefined };
  return resources.map((each) =>
    each.type === CLOUD ? { ...each, outputs: { ...each.outputs, ...outputs } } : each,
  );
}

/** Pulumi writes its history when an update ends. */
async function asKilledBeforeAnyHost(): Promise<void> {
  await editState((all) => all.filter(({ type }) => [CLOUD, "pulumi:pulumi:Stack"].includes(type)));
  fs.rmSync(path.join(clone.own, "backend/.pulumi/history"), { recursive: true });
}

test.serial("after git checkout, preview leaves the file and up gets all back", async (t) => {
  clone.checkOut();
  const preview = await clone.run("./cloud preview");
  t.regex(preview.said, /^warning: Pulumi\.dev\.yaml has lost the cloud's seed/m);
  t.regex(preview.said, /^0 changes$/m);
  t.true(clone.isClean);

  const { said } = await clone.run("./cloud up");
  t.regex(said, /^Recovered .*seed.*security\.tls.* from the state/m);
  t.regex(said, /nothing to change/);
  t.is(await options(), configuration);
  t.regex(clone.read(), /backend: {3}lab/);
});

test.serial("a state of an earlier version gives the seed back by its history", async (t) => {
  await editState(asEarlierVersion);
  clone.checkOut();
  const refused = await clone.attempt('eval "$(./cloud env)"; pulumi up --yes --stack dev');
  t.regex(refused.said, /the state is from before version 0\.5\.0\. Fix: \.\/cloud migrate/);
  await clone.run("./cloud migrate --yes");
  await clone.run("./cloud secret recover");
  t.is(await options(), configuration);
});

test.serial("an earlier version that was killed has no copy, and gets no new seed", async (t) => {
  await editState(asEarlierVersion);
  await asKilledBeforeAnyHost();
  clone.checkOut();
  for (const line of ["./cloud up", "./cloud backup --password"])
    t.regex((await clone.attempt(line)).said, /expected the seed of this cloud .* got none/);
  t.regex((await clone.attempt("./cloud secret recover")).said, /has no copy of the seed\. Fix: /);
  t.true(clone.isClean);
});

for (const version of ["this", "an earlier"]) {
  test.serial(`another seed is refused on a state of ${version} version`, async (t) => {
    await clone.run("./cloud config set seed --secret", OTHER);
    if (version !== "this") {
      await editState(asEarlierVersion);
      await clone.run("./cloud migrate --yes");
    }
    const other = clone.read();
    for (const line of ["./cloud up", "./cloud backup --password", "./cloud pulumi preview"]) {
      const { said, status } = await clone.attempt(line);
      t.not(status, 0);
      t.regex(said, /expected the seed of this cloud .* got another one/);
    }
    const { said } = await clone.run("./cloud secret recover");
    t.is(clone.read(/The former file is (\S+)\.$/m.exec(said)![1]), other);
    t.is(await options(), configuration);
  });
}

test.serial("a first up that was killed before any host keeps its seed", async (t) => {
  await asKilledBeforeAnyHost();
  clone.checkOut();
  // It gives the file a new salt, and is the last update in the history.
  t.regex((await clone.attempt(PLAIN_UP)).said, /got none\. .*\.\/cloud secret recover/);
  await clone.run("./cloud up");
  t.is(await options(), configuration);
});

test.serial("after git checkout, a command that reads knows that the cloud has TLS", async (t) => {
  clone.checkOut();
  await clone.run("./cloud config set monitoring.enabled true");
  const text = clone.read();
  t.regex((await clone.run("./cloud monitoring --export files")).stdout, /authority\.pem/);
  t.is(clone.read(), text);
});
