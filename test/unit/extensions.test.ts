import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import * as pulumi from "@pulumi/pulumi";
import * as command from "@pulumi/command";
import test from "ava";
import { checked } from "../../cli/operations/config/check";
import { OpenStackCloud } from "../../components";
import {
  ConfigError,
  configurationOf,
  loadCloud,
  refuseMissingPasswords,
  withCatalogue,
  withFiles,
} from "../../components/config";
import { Journal } from "../../components/core/journal";
import { withDeletedServices } from "../../components/core/removal";
import type { ResourceState } from "../../components/core/state";
import { Deployment } from "../../components/engine/deploy";
import { rulesOf, violations } from "../../components/guards/rules";
import { hosts } from "../../components/hosts/backend";
import { Secrets } from "../../components/secrets";
import { BUILT_IN } from "../../components/services";
import { PACKAGE } from "../../components/util/paths";
import { mistral } from "../../examples/extension/mistral";
import { eventsOf } from "../../plan/report/events";
import { type Options, parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { type Planned, planOf, stepsOf } from "./support/plan";
import { filesOn } from "./support/rendered";
import { Stack } from "../../cli/project/open";

// A site's own steps, services and rules. The scenario extensions deploys the examples.

const EXAMPLES = ["./examples/extension/audit.ts", "examples/extension/mistral.ts"];
const plain = {
  ...readStackFile("Pulumi.five.yaml"),
  // A lab has no audit daemon.
  backend: "libvirt",
  release: "2026.1",
  monitoring: { enabled: true },
};
const extended = { ...plain, extensions: EXAMPLES };

let without: Planned;
let plan: Planned;

test.before(async () => {
  without = await planOf(plain);
  plan = await planOf(extended);
});

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "openstack-ha-extension-"));
test.after.always(() => {
  fs.rmSync(folder, { recursive: true });
});

/** @returns the path of a module with this text, which has all exports in scope. */
function moduleOf(text: string, script = ""): string {
  const file = path.join(fs.mkdtempSync(path.join(folder, "site-")), "own.ts");
  const names =
    "apiService defineExtension defineOptions hostStep inClear integer script secret tcp";
  fs.writeFileSync(
    file,
    `import { ${names.split(" ").join()} } from ${JSON.stringify(path.join(PACKAGE, "components/extend"))};\n${text}\n`,
  );
  fs.writeFileSync(path.join(path.dirname(file), "own.sh"), script);
  return file;
}

const defining = (parts: string): string =>
  `export default defineExtension({ interfaceVersion: 1, ${parts} });`;
const step = (more = "", name = "own"): string =>
  `hostStep({ name: "${name}", why: "a test", roles: ["compute"], ${more} })`;
const withStep = (more: string, name?: string): string => defining(`steps: [${step(more, name)}]`);

function errorsOf(options: Options): readonly string[] {
  const result = checked(new Stack("five"), () =>
    withFiles(BUILT_IN, { ...plain, ...options }, PACKAGE),
  );
  return result instanceof ConfigError ? result.lines : [];
}

const stateOf = ({ resources }: Planned): ResourceState[] =>
  resources.map(({ inputs, name, type }) => ({ inputs, type, urn: `urn::${name}` }));

/** The engine's steps from one plan to the next. */
function between(before: Planned, after: Planned) {
  const [old, now] = [before, after].map(
    (each) => new Map(stateOf(each).map((state) => [state.urn, state])),
  );
  const steps = [...new Set([...old!.keys(), ...now!.keys()])].map((urn) => {
    const [oldState, newState] = [old!.get(urn), now!.get(urn)];
    const isSame = isDeepStrictEqual(oldState?.inputs, newState?.inputs);
    const op = !oldState ? "create" : !newState ? "delete" : isSame ? "same" : "update";
    return { op, urn, ...(oldState && { oldState }), ...(newState && { newState }) };
  });
  return { steps };
}

function planAfter(deployed: Planned, options: Options): Promise<Planned> {
  const resources = stateOf(deployed);
  const program = () => {
    const given = loadCloud(BUILT_IN);
    const cloud = withCatalogue(
      configurationOf(given),
      withDeletedServices(given.catalogue, resources),
    );
    const secrets = new Secrets(cloud);
    const journal = new Journal({ resources, pending: [] });
    new Deployment({
      cloud,
      secrets,
      journal,
      inCloud: {},
      hosts: hosts(cloud, secrets, {}),
    }).all();
  };
  return planOf(options, { program });
}

const stopsIn = (planned: Planned) =>
  Object.fromEntries(
    stepsOf(planned)
      .filter(({ document }) => document.step.stage === "stop")
      .map(({ document, resource }) => [resource.name, document.params?.units]),
  );

test.serial("a step is a resource on a controller, and in a bundle of its own elsewhere", (t) => {
  t.is(plan.named("audit").type, "openstack-ha:site:Audit");
  t.is(plan.named("audit-start-ctl1").bundle, undefined);
  t.is(plan.named("audit-start-cmp1").bundle, "steps-site-cmp1");
  t.true(plan.named("exporters-start-ctl1").dependsOn.includes("audit-start-ctl1"));
  t.deepEqual(
    plan.registered.filter(({ dependsOn }) => dependsOn.includes("steps-site-cmp1")),
    [],
  );
});

test.serial("no path of this machine gets into the plan", (t) => {
  t.false(stepsOf(plan).some(({ stdin }) => stdin.includes(path.join(PACKAGE, "examples"))));
});

test.serial("a service runs Debian's code beside the release's, and the others know of it", (t) => {
  const text = (file: RegExp): string =>
    [...filesOn(plan, "ctl1")]
      .flatMap(([name, { content }]) => (file.test(name) ? content : []))
      .join("");
  t.regex(text(/mistral-engine/), /^ExecStart=\/usr\/bin\/mistral-server --server engine /m);
  t.notRegex(text(/mistral/), /\/opt\/openstack/);
  t.regex(text(/nova-api/), /\/opt\/openstack/);
  for (const file of [/haproxy\.cfg$/, /firewall\.nft$/, /watchdog\.json$/])
    t.regex(text(file), /8989/, file.source);
  t.regex(text(/checks\/work\.json$/), /"service": "audit"[^]*"service": "mistral"/);
  t.truthy(plan.named("registration-endpoint-mistral-public"));
});

test.serial(
  "options have defaults, spellings and errors, and a change names its restart",
  async (t) => {
    const valueOf = (site?: Options) => parsedCloud({ ...extended, site }, "dev").site?.audit;
    t.deepEqual(valueOf(), { logMiB: 8 });
    t.deepEqual(valueOf({ audit: { logMiB: "1G" } }), { logMiB: 1024 });
    t.deepEqual(errorsOf({ ...extended, site: { audit: { logMib: 9 } } }), [
      "openstack-ha:site.audit.logMib: there is no such option. Fix: did you mean logMiB?",
    ]);
    t.deepEqual(errorsOf({ site: { audit: { logMiB: 9 } } }), [
      "openstack-ha:site.audit: no extension has these options. Fix: remove them, or add their module to extensions",
    ]);
    const changed = await planOf({ ...extended, site: { audit: { logMiB: 9 } } });
    const events = eventsOf(parsedCloud(extended, "dev").catalogue, between(plan, changed));
    t.deepEqual(
      events.map(({ hosts: on, how, what }) => [what, how, on.length]),
      [["auditd.service", "restarts", 5]],
    );
  },
);

test.serial(
  "a deleted module's units stop, now and in later plans, and the report says so",
  async (t) => {
    const removed = await planAfter(plan, plain);
    t.like(stopsIn(removed), {
      "audit-stop-ctl1": ["auditd.service"],
      "audit-stop-cmp2": ["auditd.service"],
      "mistral-stop-ctl3": ["mistral-api.service", "mistral-engine.service"],
      "mistral-stop-cmp1": undefined,
    });
    t.like(removed.named("registration-user-mistral").inputs, { enabled: false });
    t.deepEqual(stopsIn(await planAfter(removed, plain)), stopsIn(removed));
    t.deepEqual(stopsIn(await planAfter(removed, extended)), {});
    t.deepEqual(
      eventsOf(BUILT_IN, between(plan, without))
        .filter(({ how }) => how === "stops")
        .map(({ what }) => what),
      ["audit", "mistral"],
    );
  },
);

test.serial("a step that loses a role stops on those hosts alone", async (t) => {
  const fewer = moduleOf(withStep('units: ["auditd"]', "audit"));
  const stops = stopsIn(await planAfter(plan, { ...plain, extensions: [fewer, EXAMPLES[1]] }));
  t.deepEqual(Object.keys(stops), ["audit-stop-ctl1", "audit-stop-ctl2", "audit-stop-ctl3"]);
});

test.serial("a step's undo runs after its units stop, and when what it needs works", async (t) => {
  const undo = 'undo: { script: script(__dirname, "own.sh"), notice: "the auditors" }';
  const off = withStep(`units: ["auditd"], needs: ["nova"], when: () => false, ${undo}`, "audit");
  const options = { ...plain, extensions: [moduleOf(off, "rm -f /etc/audit/own\n")] };
  const removed = await planAfter(plan, options);
  const { document, resource } = stepsOf(removed).find(
    (each) => each.resource.name === "audit-stop-cmp1",
  )!;
  t.deepEqual(document.params?.units, ["auditd.service"]);
  t.regex(JSON.stringify(document), /units_disabled .*rm -f \/etc\/audit\/own/);
  t.true(resource.dependsOn.includes("nova-start-ctl3"));
  t.like(
    eventsOf(parsedCloud(options, "dev").catalogue, between(plan, without)).find(
      ({ how, what }) => how === "stops" && what === "audit",
    ),
    { notice: "the auditors" },
  );
});

test.serial("a site's rule is judged with the built-in ones", (t) => {
  const cloud = parsedCloud(
    { ...readStackFile("Pulumi.libvirt.yaml"), extensions: EXAMPLES },
    "dev",
  );
  const documents = stepsOf(plan).map(({ document }) => document);
  const found = violations(
    { lab: false, hosts: cloud.hosts, documents, ownPassphrase: true },
    rulesOf(cloud),
  );
  t.is(found.at(-1)!.message, "logs: expected a server, got none. Fix: set logs.server");
});

test.serial(
  "a service has hosts and endpoints, and dependsOn waits for its bundles and endpoints",
  async (t) => {
    let seen: unknown;
    const program = () => {
      const cloud = new OpenStackCloud("cloud");
      const [nova, compute] = [cloud.service("nova"), cloud.service("nova-compute")];
      pulumi
        .all([compute.hosts, nova.endpoints, cloud.service(mistral).ready])
        .apply((all) => (seen = all));
      new command.local.Command("own", {}, { dependsOn: [compute] });
      t.throws(() => cloud.service("heat"), {
        message: /^service\("heat"\): the cloud has no such service/,
      });
    };
    const { registered } = await planOf(extended, { program });
    t.like(seen, [["cmp1", "cmp2"], { nova: { public: "http://10.77.3.10:8774/v2.1" } }, true]);
    const awaited = (name: string) => registered.find((each) => each.name === name)!.dependsOn;
    t.true(awaited("nova-compute-ready").includes("steps-apply-cmp2"));
    t.true(awaited("mistral-ready").includes("registration-endpoint-mistral-public"));
    t.false(plan.resources.some(({ name }) => name.endsWith("-ready")));
  },
);

test.serial("a given secret has to be set", (t) => {
  const module = moduleOf(defining('secrets: { "own-token": { meaning: "a test", given: true } }'));
  const cloud = parsedCloud({ ...plain, extensions: [module] }, "dev");
  t.throws(
    () => {
      refuseMissingPasswords(cloud, cloud);
    },
    { message: /secrets\.own-token: is missing/ },
  );
});

const api = (more: string): string =>
  defining(`services: [apiService({ name: "own", why: "w", whenItDies: "d", health: "h", memoryMiB: 1, packages: [],
    options: { namespaces: [] }, conf: () => ({}), apis: [{ port: 7001, purpose: "p", endpoint: { type: "own", description: "d" } }], ${more} })]`);

const rule = (find: string): string =>
  defining(
    `rules: [{ name: "own", severity: "advisory", demand: "d", reason: "r", fix: "f", find: ${find} }]`,
  );

const MISTAKES: Record<string, [text: string, error: string | RegExp, script?: string]> = {
  "no export": [
    "",
    "it exports no extension. Fix: end it with export default defineExtension({…})",
  ],
  "a syntax error": ["const = 1;", /own\.ts:2:6: ERROR: .* Fix: correct the module$/],
  "another version": [
    "export default { interfaceVersion: 2 };",
    /^defineExtension: interfaceVersion: expected 1, got 2\. Fix: /,
  ],
  "a misspelt argument": [
    withStep('unit: ["a"]'),
    "hostStep own: there is no argument unit. Fix: did you mean units?",
  ],
  "a missing argument": [
    defining('steps: [hostStep({ name: "own", why: "w" })]'),
    "hostStep own: roles: is missing. Fix: add it",
  ],
  "no builder": [
    defining('steps: [{ name: "own" }]'),
    /steps\[0\]: expected what hostStep\(\) returns/,
  ],
  "a missing script": [
    withStep('script: script(__dirname, "no.sh")'),
    "there is no script no.sh. Fix: put it beside the module",
  ],
  "a taken name": [
    withStep("", "heat"),
    "heat: the cloud has this name already. Fix: give yours another name",
  ],
  "an account's name": [api('name: "admin"'), /^admin: the cloud has this name already/],
  "a taken port": [
    withStep('ports: [tcp(18774, "p", inClear("w"))]'),
    "own: nova has the port 18774 already. Fix: choose another",
  ],
  "a taken unit": [
    withStep('units: ["nova-compute"]'),
    /^own: nova-compute has the unit nova-compute\.service already/,
  ],
  "a taken secret": [
    defining('secrets: { "nova-db": { meaning: "m" } }'),
    /^there is a secret nova-db already/,
  ],
  "a taken file": [
    withStep('files: { "/etc/hosts": () => "" }'),
    /^own: base writes \/etc\/hosts already/,
  ],
  "an unknown service": [withStep('needs: ["nova-comptue"]'), /Fix: did you mean nova-compute\?$/],
  "a cycle": [
    defining(`steps: [${step('needs: ["b"]', "a")}, ${step('needs: ["a"]', "b")}]`),
    "a: it needs b, which doesn't come before it. Fix: list b first, or leave it out",
  ],
  "an unknown secret": [
    withStep('files: { "/etc/own": () => secret("own-key") }'),
    "own: there is no secret own-key. Fix: correct the name, or add it to the secrets of defineExtension",
  ],
  "a file without text": [
    withStep('files: { "/etc/own": () => {} }'),
    /^own: \/etc\/own: expected text, got undefined/,
  ],
  "a function that throws": [
    withStep('files: { "/etc/own": (cloud) => cloud.no.such }'),
    /^own: Cannot read .* Fix: correct own\.ts:2$/,
  ],
  "options that are not passed": [
    `const o = defineOptions("own", { n: integer(1, 2, 1) }); ${withStep("when: (cloud) => o(cloud).n > 0")}`,
    /^own: the stack has no options site\.own/,
  ],
  "a forgotten import": [
    withStep("memoryMiB: flag"),
    "flag is not defined. Fix: import it, or correct own.ts:2",
  ],
  "a misspelt role": [
    withStep('roles: ["computes"]'),
    'hostStep own: roles[0]: there is no "computes". Fix: did you mean compute?',
  ],
  "a bare port": [
    withStep("ports: [9999]"),
    /ports\[0\]: expected what tcp\(\) or udp\(\) returns/,
  ],
  "a default out of range": [
    'defineOptions("own", { n: integer(1, 10, 64) })',
    /^defineOptions own: n: its type refuses its default/,
  ],
  "a script that Bash can't read": [
    withStep('script: script(__dirname, "own.sh")'),
    /^own\.sh: line 2: syntax error/,
    "if true; then\n",
  ],
  "a check without verify": [
    withStep('check: script(__dirname, "own.sh")'),
    /^hostStep own: check: the script has no function verify/,
    "true\n",
  ],
  "a rule without a list": [
    rule("() => true"),
    /^own: expected a list of sentences from find, got true/,
  ],
  "a rule that throws": [
    rule("({ cloud }) => cloud.backup.repository"),
    /^own: Cannot read .* Fix: correct own\.ts:2$/,
  ],
  "the release's code": [api("inRelease: true"), /Fix: remove inRelease$/],
};

for (const [name, [text, error, script]] of Object.entries(MISTAKES))
  test.serial(`${name} gets one error that names the module`, (t) => {
    const module = moduleOf(text, script);
    const lines = errorsOf({ extensions: [module] });
    const [where, what = ""] = lines.join("\n").split(`: ${module}: `);
    t.deepEqual([lines.length, where], [1, "openstack-ha:extensions[0]"]);
    if (typeof error === "string") t.is(what, error);
    else t.regex(what, error);
  });

test.serial("a module that is missing or listed twice gets one error", (t) => {
  t.deepEqual(errorsOf({ extensions: "site/audit.ts" }), [
    "openstack-ha:extensions[0]: site/audit.ts: there is no such file or package. Fix: write its path from the project's folder, install it, or remove it from the list",
  ]);
  t.deepEqual(errorsOf({ extensions: [EXAMPLES[0], "examples/extension/audit"] }), [
    "openstack-ha:extensions[1]: examples/extension/audit: it is listed twice. Fix: keep one",
  ]);
});

test.serial("a script from Windows is the same script", async (t) => {
  const module = moduleOf(
    withStep('script: script(__dirname, "own.sh")'),
    "\uFEFFif true; then\r\n  echo\r\nfi\r\n",
  );
  const steps = stepsOf(await planOf({ ...plain, extensions: [module] }));
  const { script } = steps.find(({ resource }) => resource.name === "own-start-cmp1")!.document;
  t.regex(script!, /\nif true; then\n {2}echo\nfi\n/);
});

test.serial("each module of the manual works as printed", (t) => {
  const page = fs.readFileSync(path.join(PACKAGE, "docs/extend.md"), "utf8");
  const modules = [...page.matchAll(/```ts\n([^]*?)```/g)].map(([, text], i) => {
    const file = path.join(folder, `manual-${i}.ts`);
    fs.writeFileSync(
      file,
      text!.replace("openstack-ha/extend", path.join(PACKAGE, "components/extend")),
    );
    return file;
  });
  t.is(modules.length, 3);
  t.deepEqual(errorsOf({ extensions: modules }), []);
});
