import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { PACKAGE } from "../../components/util/paths";
import manifest from "../../package.json";
import { nameOf, parsePlan } from "../../plan/plan";
import { programOfGuide, Site } from "../support/site";
import { GLOBALS, MULTINODE, writeSite } from "../unit/support/kolla";

// The packed files in a site's folder, up to the preview.

const PREVIEW = 'eval "$(./cloud env)"; pulumi preview';
const INIT = "node_modules/openstack-ha/cli/openstack-ha.js init";

const packer = new Site();
const tarball = packer.pack();
test.after.always(() => {
  packer.remove();
});

/** With links to the declared dependencies alone, so that it needs no registry. */
async function installed(t: ExecutionContext) {
  const site = new Site();
  t.teardown(() => {
    site.remove();
  });
  site.write("package.json", JSON.stringify({ dependencies: { "openstack-ha": tarball } }));
  await site.run(
    `mkdir -p node_modules/{openstack-ha,@noble,@peculiar,@pulumi}; tar -xf ${tarball} -C node_modules/openstack-ha --strip-components 1`,
  );
  for (const name of [
    "@types",
    ...Object.keys({ ...manifest.dependencies, ...manifest.peerDependencies }),
  ])
    fs.symlinkSync(
      path.join(PACKAGE, "node_modules", name),
      path.join(site.folder, "node_modules", name),
    );
  return site;
}

test("the guide's program has the right types, and its server waits for the cloud", async (t) => {
  const site = await installed(t);
  await site.run(INIT);
  t.regex(site.read("Pulumi.dev.yaml"), /openstack-ha:seed:\n +secure: /);
  t.regex(site.read(".github/workflows/preview.yml"), /stack: \["dev"\]/);
  site.write("index.ts", programOfGuide("Declare projects and servers"));
  site.write("arguments.ts", programOfGuide("Pass the options as arguments"));
  site.write("web-key.pub", "ssh-ed25519 AAAA");
  await site.run(`${PACKAGE}/node_modules/.bin/tsc`);
  // As in the tsconfig.json of projects from before 0.5.0.
  await site.run(`${PACKAGE}/node_modules/.bin/tsc --module node16 --target es2022`);
  const text = await site.run(`${PREVIEW} --json`);
  const states = new Map(parsePlan(text).steps.map(({ urn, newState }) => [nameOf(urn), newState]));
  const awaited = states.get("admin")!.dependencies!.map(nameOf);
  for (const name of [
    "nova-compute-start-ctl1",
    "content-image-test",
    "registration-endpoint-nova-internal",
  ])
    t.true(awaited.includes(name), name);
  t.is(
    states.get("lab-host-ctl1")!.inputs!.create,
    "node_modules/openstack-ha/scripts/lab/lab host",
  );
  t.false(JSON.stringify([...states.values()].map((each) => each?.inputs)).includes(site.outside));
  const again = await site.attempt(INIT);
  t.is(again.status, 2);
  t.regex(again.said, /this folder has Pulumi\.yaml, .* already/);
});

/** The registry need not serve a later `@pulumi/openstack`: this is ours, under another version. */
const LATER = "5.5.1";

const LATER_OPENSTACK = `
  cp -rL ${PACKAGE}/node_modules/@pulumi/openstack ../later
  (cd ../later; npm pkg set version=${LATER}; npm pack --silent --ignore-scripts)`;

/** A PULUMI_HOME with a plugin of that version, which leaves the file `started`. */
const LATER_PLUGIN = `
  plugin=$(realpath ..)/home/plugins/resource-openstack-v${LATER}
  mkdir -p "$plugin"
  cp -rs "\${PULUMI_HOME:-$HOME/.pulumi}"/plugins/resource-{command,openstack}-v*[0-9] ../home/plugins
  printf '#!/bin/sh\\ntouch %s/started\\nexec %s "$@"\\n' "$PWD" \\
    "$plugin/../resource-openstack-v${manifest.dependencies["@pulumi/openstack"]}/pulumi-resource-openstack" >"$plugin/pulumi-resource-openstack"
  chmod +x "$plugin/pulumi-resource-openstack"
  export PULUMI_HOME=$(realpath ../home)`;

test("npm installs it beside the newest SDK and a later @pulumi/openstack (slow)", async (t) => {
  const site = new Site();
  t.teardown(() => {
    site.remove();
  });
  await site.run(`${LATER_OPENSTACK}
    npm init --yes
    npm install --no-audit --ignore-scripts --save-exact @pulumi/pulumi@latest ../later/*.tgz
    npm install --no-audit --ignore-scripts ${tarball}
    npx openstack-ha init --keystone-only`);
  t.is(
    await site.run("find node_modules -path '*/@pulumi/pulumi/package.json'"),
    "node_modules/@pulumi/pulumi/package.json\n",
  );

  site.write(
    "index.ts",
    `import { identity } from "@pulumi/openstack";
     import { OpenStackCloud, withoutTraces } from "openstack-ha";
     withoutTraces();
     new identity.Project("research", {}, { provider: new OpenStackCloud("cloud").provider });`,
  );
  const text = await site.run(
    `eval "$(./cloud env)"; ${LATER_PLUGIN}; pulumi preview --stack dev --json`,
  );
  const states = parsePlan(text).steps.map(({ newState }) => newState!);
  const providers = states.filter(({ type }) => type === "pulumi:providers:openstack");
  t.deepEqual(
    Object.fromEntries(providers.map(({ urn, inputs }) => [nameOf(urn), inputs!.version])),
    {
      admin: LATER,
      "registration-provider": manifest.dependencies["@pulumi/openstack"],
    },
  );
  t.true(states.some(({ urn }) => nameOf(urn) === "research"));
  t.true(fs.existsSync(path.join(site.folder, "started")));
  // The SDK makes the stack before the program runs.
  const traced = states.filter((state) => "stackTrace" in state).map(({ type }) => type);
  t.deepEqual(traced, ["pulumi:pulumi:Stack"]);
});

for (const flags of [
  "--backend inventory",
  "--backend inventory --keystone-only",
  "--backend libvirt",
]) {
  test(`init ${flags} writes a valid stack`, async (t) => {
    const site = await installed(t);
    await site.run(`${INIT} ${flags} -s production`);
    const { backend, hosts } = JSON.parse(
      await site.run("./cloud config check --json -s production | jq .configuration"),
    ) as { backend: string; hosts: { roles: string[] }[] };
    t.is(backend, flags.split(" ")[1]!);
    t.deepEqual(
      hosts.map(({ roles }) => roles.length),
      flags.endsWith("only") ? [1, 1, 1] : [4, 4, 4],
    );
  });
}

test("init --from-kolla keeps its marks and examples in place, and config check lists them", async (t) => {
  const site = await installed(t);
  const folder = writeSite(t, { "globals.yml": GLOBALS, hosts: MULTINODE, old: MULTINODE });
  await site.run(`${INIT} --from-kolla ${folder} --inventory ${folder}/hosts`);
  const text = site.read("Pulumi.dev.yaml");
  t.regex(text, /FILL IN.*\n +openstack-ha:providerNetworks:\n +# - \{name: external/);
  t.regex(text, /openstack-ha:seed:\n +secure: /);
  const errors = await site.run("./cloud config check --json | jq -r '.errors[]' || true");
  t.regex(errors, /hosts\[4\]\.ssh\.hostKey: FILL IN/);
  t.notRegex(errors, /^openstack-ha:/m);
});

test("Pulumi finds no need for libvirt's plugin in the package", async (t) => {
  const site = await installed(t);
  await site.run(INIT);
  const { plugins } = JSON.parse(await site.run('eval "$(./cloud env)"; pulumi about --json')) as {
    plugins: { name: string }[];
  };
  t.deepEqual(plugins.map(({ name }) => name).sort(), ["command", "nodejs", "openstack"]);
});

test("an init that fails leaves no file", async (t) => {
  const site = await installed(t);
  const { status, said } = await site.attempt(`${INIT} --secrets-provider none`);
  t.is(status, 2);
  t.regex(said, /unknown secrets provider/);
  t.deepEqual(fs.readdirSync(site.folder), ["node_modules", "package.json"]);
});

test("the commands see a cloud that is defined in code, and don't edit it", async (t) => {
  const site = await installed(t);
  await site.run(INIT);
  site.write(
    "Pulumi.dev.yaml",
    site
      .read("Pulumi.dev.yaml")
      .replace(/^ {2}openstack-ha:region[^]*(?=^ {2}openstack-ha:seed)/m, ""),
  );
  // With a secret of its own.
  await site.run('eval "$(./cloud env)"; echo text | pulumi config set --secret token');
  const own = 'import { Config } from "@pulumi/pulumi";\nnew Config().requireSecret("token");\n';
  site.write("index.ts", own + programOfGuide("Pass the options as arguments"));
  const preview = await site.run("./cloud preview");
  // The program names neither a release nor TLS, and gets what init writes.
  for (const step of ["keystone-start", "release-install", "tls-proxy-start"])
    t.regex(preview, new RegExp(`\\+ ${step} +ctl1 ctl2 ctl3$`, "m"));
  const edit = await site.attempt("./cloud config set haproxy.fall 3");
  t.is(edit.status, 2);
  t.regex(edit.said, /arguments of OpenStackCloud/);
  site.write("index.ts", `${site.read("index.ts")}new OpenStackCloud("second");`);
  t.regex((await site.attempt(PREVIEW)).said, /expected one OpenStackCloud in a stack, got two/);
});
