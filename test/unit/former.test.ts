import { spawnSync } from "node:child_process";
import * as path from "node:path";
import test from "ava";
import { FORMER, translate } from "../../cli/former";
import { toJson } from "../../cli/operations/drift/report";
import { program } from "../../cli/program";
import { PACKAGE } from "../../components/util/paths";
import { scripts } from "../../package.json";

// What operators typed at 406dae8. test/commands/former.test.ts runs some of it with Pulumi.

/** @param line May begin with variables, as in a shell. */
function translated(line: string): { line: string; warnings: readonly string[] } {
  const all = line.split(" ");
  const variables = all.filter((word) => /^[A-Z_]+=/.test(word));
  const env = Object.fromEntries(variables.map((word) => word.split("=") as [string, string]));
  const { words, warnings } = translate(all.slice(variables.length), env);
  const left = Object.entries(env).map((each) => each.join("="));
  return { line: [...left, ...words].join(" "), warnings };
}

const CASES: Readonly<Record<string, string>> = {
  "resume -s libvirt": "lab resume -s libvirt",
  "status controllers --wait 180": "status --stack controllers --wait 180",
  "drift dev --repair haproxy-start-ctl2": "drift --stack dev --repair haproxy-start-ctl2",
  "bake segregated": "bake --stack segregated",
  "credentials dev": "credentials --stack dev",
  "first-server dev": "first-server --stack dev",
  "certificate --name a.example --request": "certificate request --name a.example",
  "certificate --self-signed tls/dev.pem": "certificate self-sign tls/dev.pem",
  "certificate --stack x --self-signed=a=b.pem": "certificate self-sign --stack x a=b.pem",
  "POLICY=no preview": "preview --skip-policies",
  "POLICY=no up -- --refresh": "up --skip-policies -- --refresh",
  "PRECHECK=no up": "up --skip-precheck",
  "FIRST_SERVER=0 up": "up --skip-first-server",
  "preview --policy-pack-config p.json":
    "preview --skip-policies -- --policy-pack policy --policy-pack-config p.json",
  "preview --json --diff --stack=x": "preview --diff --stack=x -- --json",
  "up --diff -t URN -s x -p8 --yes": "up -s x --yes -- --diff -t URN -p8",
  "up --refresh --skip-police": "up --skip-police -- --refresh",
  "destroy --target=URN -y": "destroy -y -- --target=URN",
};

for (const [former, today] of Object.entries(CASES)) {
  test(`${former} is ${today}`, (t) => {
    const { line, warnings } = translated(former);
    t.is(line, today);
    t.is(warnings.length, 1);
    t.deepEqual(translated(today), { line: today, warnings: [] });
  });
}

test("every row has a case for each of its commands, whose warning names the successor", (t) => {
  const lines = [...Object.keys(CASES), "up --policy-pack-config=p.json"];
  const warnings = lines.flatMap((line) => translated(line).warnings);
  for (const { commands, now } of FORMER)
    for (const command of commands)
      t.true(
        warnings.some(
          (each) => each.startsWith(`warning: ${command}:`) && each.endsWith(`\`${now}\``),
        ),
        `${command} ${now}`,
      );
});

test("today's command lines stay as they are", (t) => {
  for (const line of [
    "drift haproxy-start-ctl2 --repair",
    "status dev -s controllers",
    "preview --diff",
    "preview --report --plan -",
    "run pulumi up --refresh",
    "POLICY=yes PRECHECK=true FIRST_SERVER= up",
    "POLICY=no status",
  ])
    t.deepEqual(translated(line), { line, warnings: [] });
});

test("the npm scripts of operators lead to commands", (t) => {
  for (const name of [
    ...([
      "up",
      "preview",
      "preview:report",
      "explain",
      "precheck",
      "certificate",
      "destroy",
    ] as const),
    ...([
      "resume",
      "bake",
      "status",
      "drift",
      "outputs",
      "verify",
      "dashboard",
      "first-server",
    ] as const),
  ]) {
    const [first, command] = scripts[name].split(" ");
    t.is(first, "./cloud");
    t.true(
      program.commands.some((each) => each.name() === command),
      name,
    );
  }
});

test("tools/cloud runs the successor, and warns on standard error", (t) => {
  const options = { cwd: "/", encoding: "utf8" } as const;
  const { status, stdout, stderr } = spawnSync(
    path.join(PACKAGE, "tools/cloud"),
    ["resume", "--help"],
    options,
  );
  t.is(status, 0);
  t.regex(stdout, /^Usage: \.\/cloud lab resume/);
  t.regex(stderr, /^warning: .* Fix: write `lab resume`\n$/);
});

test("drift's JSON marks what is recreated by both names", (t) => {
  const gone = {
    host: "cloud",
    step: "user",
    kind: "resource",
    what: "User",
    found: "it is gone",
    recreated: true,
  } as const;
  const cloud = { host: "cloud", steps: 1, findings: [gone], seconds: 1 };
  t.like(JSON.parse(toJson({ stack: "dev", hosts: [], cloud, seconds: 1 })), {
    drift: [{ ...gone, anew: true }],
  });
});
