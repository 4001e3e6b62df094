import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { unbundled } from "../../plan/bundles";
import { nameOf, type Plan } from "../../plan/plan";
import { readStackFile } from "../fixtures/config/fixtures";
import { Project, REPOSITORY, type Outcome } from "./support/engine";

// `pulumi preview` of the production example, as somebody sees it who has filled nothing in: no host of it is reachable,
// and none is asked. By the real engine.

const STACK = "production";
const options = readStackFile("Pulumi.production.example.yaml");

let project: Project;
let configFile: string;
let outcome: Outcome;

test.before(async () => {
  project = await Project.open(STACK);
  configFile = await project.seededFile(STACK, "production", options);
  outcome = await project.pulumi(
    ...["preview", "--stack", STACK, "--config-file", configFile, "--json"],
  );
});

test.after.always(() => {
  // Not there if there is no pulumi.
  (project as Project | undefined)?.close();
});

test("every host's resources are to be created, without an error", (t) => {
  t.is(outcome.status, 0, outcome.stderr);
  const { steps, diagnostics = [] } = unbundled(JSON.parse(outcome.stdout) as Plan);
  t.deepEqual(
    diagnostics.filter(({ severity }) => severity === "error"),
    [],
  );
  const hosts = (options.hosts as { name: string }[]).map(({ name }) => name);
  const counts = hosts.map(
    (host) => [host, steps.filter(({ urn }) => nameOf(urn).endsWith(`-${host}`)).length] as const,
  );
  for (const [host, count] of counts) t.true(count >= 7, `${host}: ${count}`);
  t.true(steps.every(({ op }) => op === "create"));
  t.false(steps.some(({ urn }) => nameOf(urn).startsWith("lab")));
  t.log(`${outcome.milliseconds} ms, ${steps.length} resources`);
});

test("an update without the BMCs' passwords is refused before anything is made", async (t) => {
  const { status, stdout, stderr } = await project.pulumi(
    ...["up", "--yes", "--skip-preview", "--stack", STACK, "--config-file", configFile],
  );
  t.not(status, 0);
  t.regex(
    stdout + stderr,
    /openstack-ha:secrets\.pacemaker-bmc: is missing, and only you know the password of the BMCs\. Fix: set it: \.\/cloud config set secrets\.pacemaker-bmc --secret -s \S+/,
  );
});

test("the example names a secrets provider, and has no secret in clear", (t) => {
  const text = fs.readFileSync(path.join(REPOSITORY, "Pulumi.production.example.yaml"), "utf8");
  t.regex(text, /secretsprovider: /);
  t.regex(text, /encryptedkey: /);
  t.notRegex(text, /openstack-ha:(?:seed|secrets|sshPrivateKey):/);
});

test("a mistake in the hosts' own file is told by its name", async (t) => {
  const { hosts, inventory, ...rest } = options;
  const file = path.join(project.work, "hosts.yaml");
  // YAML takes JSON.
  const content = { hosts, ...(inventory as object), bmc: { port: 0 } };
  fs.writeFileSync(file, JSON.stringify(content));
  const stack = await project.seededFile(STACK, "split", {
    ...rest,
    inventory: { file: "hosts.yaml" },
  });
  const { status, stdout, stderr } = await project.pulumi(
    "preview",
    "--stack",
    STACK,
    "--config-file",
    stack,
  );
  t.not(status, 0);
  t.regex(stdout + stderr, /hosts\.yaml: bmc\.port: 0 is too small\. Fix: use 1 to 65535/);
});
