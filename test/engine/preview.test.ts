import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { NEWEST_RELEASE } from "../../components/config/release";
import { plainSecrets } from "../../components/secrets";
import { unbundled } from "../../plan/bundles";
import { nameOf, type Plan } from "../../plan/plan";
import { parsedCloud, readStackFile, SEED } from "../fixtures/config/fixtures";
import { Project, REPOSITORY, tellTales, type Outcome } from "./support/engine";

// `pulumi preview` of the development stack as a person runs it: the real engine, language host and plugins, and an
// empty state. No host is there, and none is asked for.

const STACK = "dev";
// What `./cloud up` writes into the file of a new cloud.
const options = {
  ...readStackFile("Pulumi.five.yaml"),
  release: NEWEST_RELEASE,
  security: { tls: "required" },
};
const secrets = plainSecrets(parsedCloud(options, STACK), SEED);

let project: Project;
let seeded: string;
let seedless: string;
/** Each preview is made once and looked at from several sides. */
let withSeed: Outcome;
let withoutSeed: Outcome;

test.before(async () => {
  project = await Project.open(STACK);
  seedless = project.configFile(STACK, "seedless", options);
  seeded = await project.seededFile(STACK, "seeded", options);
  withSeed = await project.run(
    [
      // As somebody else, who has nothing in their home.
      ...["env", `HOME=${path.join(project.folder, "home")}`],
      ...["strace", "--follow-forks", "--seccomp-bpf", "--trace=connect", "--output", trace()],
    ],
    ...["preview", "--stack", STACK, "--config-file", seeded, "--json"],
  );
  withoutSeed = await preview(seedless, "--json");
});

/** Every connection that the first preview opened. */
function trace(): string {
  return path.join(project.folder, "trace");
}

test.after.always(() => {
  // Not there if there is no pulumi.
  (project as Project | undefined)?.close();
});

function preview(configFile: string, ...flags: string[]): Promise<Outcome> {
  return project.pulumi("preview", "--stack", STACK, "--config-file", configFile, ...flags);
}

/** Every resource that the unit tests know, from the snapshot that they are compared with. */
function reviewed(): string[] {
  const tree = fs.readFileSync(path.join(REPOSITORY, "test/unit/snapshots/RESOURCES.txt"), "utf8");
  return tree
    .trimEnd()
    .split("\n")
    .map((line) => line.trim().split(/\s+/)[0]!)
    .sort();
}

for (const [what, outcome] of [
  ["with a seed", () => withSeed],
  ["without a seed", () => withoutSeed],
] as const) {
  test(`${what}: every resource is to be created, without a word of complaint`, (t) => {
    t.is(outcome().status, 0, outcome().stderr);
    const { steps, diagnostics = [] } = unbundled(JSON.parse(outcome().stdout) as Plan);
    t.deepEqual(
      steps.map(({ op, urn }) => `${op} ${nameOf(urn)}`).sort(),
      reviewed().map((name) => `create ${name}`),
    );
    t.deepEqual(
      diagnostics.filter(
        // The upstream provider says this to everyone who does not use load balancers.
        ({ severity, message }) => severity !== "debug" && !message.includes("neutron-lbaas"),
      ),
      [],
    );
    t.log(`${outcome().milliseconds} ms`);
  });
}

test("no secret is in what a preview shows, in any of its forms", async (t) => {
  const shown = new Map([
    ["--json", withSeed.stdout + withSeed.stderr],
    ...(await Promise.all(
      [["--diff", "--show-secrets=false", "--show-sames"], []].map(
        async (flags): Promise<[string, string]> => {
          const { status, stdout, stderr } = await preview(seeded, ...flags);
          t.is(status, 0, stderr);
          return [flags.join(" "), stdout + stderr];
        },
      ),
    )),
  ]);
  for (const [form, text] of shown) {
    for (const [name, part] of [...tellTales(secrets), ["seed", SEED]] as const) {
      t.false(text.includes(part), `${name} is in preview ${form}`);
    }
  }
  // The search can find: the texts of steps are there.
  t.true(shown.get("--json")!.includes("timeout connect 1s"));
  t.true(shown.get("--diff --show-secrets=false --show-sames")!.includes("haproxy-configure-ctl1"));
  for (const [file, text] of project.stateFiles()) {
    for (const [name, part] of tellTales(secrets))
      t.false(text.includes(part), `${name} is in ${file}`);
  }
});

test("a preview opens no connection to anything but this machine, and makes no lab", (t) => {
  const calls = fs
    .readFileSync(trace(), "utf8")
    .split("\n")
    .filter((line) => line.includes("connect("));
  const local = calls.filter((line) => /127\.0\.0\.1|"::1"|::ffff:127\.0\.0\.1/.test(line));
  t.true(local.length >= 3, "the engine's own connections are seen");
  t.deepEqual(
    calls.filter((line) => /AF_INET6?\b/.test(line) && !local.includes(line)),
    [],
  );
  t.false(fs.existsSync(project.labState), "the lab's folder");
});

test("an update without a seed is refused before anything is made", async (t) => {
  const { status, stdout, stderr } = await project.pulumi(
    ...["up", "--yes", "--skip-preview", "--stack", STACK, "--config-file", seedless],
  );
  t.not(status, 0);
  t.regex(
    stdout + stderr,
    /openstack-ha:seed: is missing, and all passwords and keys are derived from it. Fix: set it: openssl rand .* \.\/cloud config set seed --secret -s \S+/,
  );
  t.notRegex(stdout + stderr, /\n\s+at /, "no stack trace");
  t.false(fs.existsSync(project.labState));
});
