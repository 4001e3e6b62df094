import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout } from "node:timers/promises";
import test from "ava";
import { BEFORE_THE_RECORD } from "../../components/config/first-values";
import { plainSecrets } from "../../components/secrets";
import { parsedCloud, readStackFile, set, SEED } from "../fixtures/config/fixtures";
import { Project, tellTales } from "../engine/support/engine";
import type { Outcome } from "../unit/support/runner";
import { command, commandLine } from "./support/command";
import { World } from "./support/world";

// The life of a cloud by ./cloud, with the real engine, on hosts that bring files and secrets, and run no script.

const STACK = "commands";
const options = readStackFile("Pulumi.controllers.yaml");
// `up` would give a new cloud TLS, which the double of Keystone lacks.
set(options, "security.tls", "off");
const cloud = parsedCloud(options, STACK);
let project: Project;
let world: World;

test.before(async () => {
  project = await Project.open(STACK, BEFORE_THE_RECORD);
  await configure(500);
  world = await World.open(project, cloud, { runner: true });
});

test.after.always(() => {
  (world as World | undefined)?.close();
  (project as Project | undefined)?.close();
});

/** @param interval Milliseconds between two checks of HAProxy's: an option like any other. */
async function configure(interval: number): Promise<void> {
  const changed = structuredClone(options);
  set(changed, "haproxy.interMs", interval);
  const file = await project.seededFile(STACK, "commands", changed);
  fs.copyFileSync(file, path.join(project.work, `Pulumi.${STACK}.yaml`));
}

function run(...args: string[]): Promise<Outcome> {
  return command(project, world, ...args, "--stack", STACK);
}

const steps = (): string[] =>
  world
    .received()
    .filter(({ what }) => !what.endsWith("--check"))
    .map(({ what, host }) => `${what}-${host}`)
    .sort();

test.serial("up deploys, prints little, and keeps the rest in a log without secrets", async (t) => {
  const { status, stdout, stderr } = await run("up");
  t.is(status, 0, stdout + stderr);
  t.true(stderr.startsWith(`${STACK} (lab, 3 hosts)\n`), stderr);
  t.regex(stdout, /^ {2}ctl1: \d+ steps done$/m);
  t.regex(stdout, /all \d+ checks passed/);
  t.true(stdout.split("\n").length < 80, stdout);
  const log = path.join(project.work, ".cloud", STACK, "up.log");
  t.is(fs.statSync(log).mode & 0o777, 0o600);
  const text = fs.readFileSync(log, "utf8");
  t.regex(text, /haproxy-start-ctl1 created/);
  for (const [name, part] of tellTales(plainSecrets(cloud, SEED)))
    t.false((text + stdout + stderr).includes(part), name);
  t.true(steps().length > 60);
});

test.serial("a second up changes nothing", async (t) => {
  const { status, stdout, stderr } = await run("up");
  t.is(status, 0, stdout + stderr);
  t.regex(stdout, /nothing to change/);
  t.deepEqual(steps(), []);
});

test.serial("preview names what changes, and connects to no host", async (t) => {
  await configure(1000);
  const { status, stdout, stderr } = await run("preview");
  t.is(status, 0, stdout + stderr);
  t.regex(stdout, /^ {2}~ haproxy-configure {2}ctl1 ctl2 ctl3$/m);
  t.regex(stdout, /^6 changes$/m);
  t.deepEqual(world.received(), []);
});

test.serial("a step that fails is reported in full, with the log", async (t) => {
  world.order("fail", "haproxy-configure-ctl2");
  const { status, stdout, stderr } = await run("up", "--skip-policies");
  t.is(status, 1, stdout + stderr);
  t.regex(stdout, /^error: .*haproxy-configure on ctl2: expected success, got the order to fail/m);
  t.regex(stderr, /error: pulumi failed\. Fix: .*up\.log/);
  steps();
});

test.serial("an up that was killed is repaired by the next one", async (t) => {
  await configure(1500);
  const { program, args, options: spawned } = commandLine(project, world, "up", "--stack", STACK);
  const child = spawn(program, args, { ...spawned, detached: true, stdio: "ignore" });
  while (steps().length === 0) {
    t.is(child.exitCode, null, "it ended before a step ran");
    await setTimeout(50);
  }
  process.kill(-child.pid!, "SIGKILL");
  const { status, stdout, stderr } = await run("up");
  t.is(status, 0, stdout + stderr);
  const rest = steps();
  t.regex(rest[0]!, /^haproxy-(configure|start)-ctl[123]$/);
  for (const host of ["ctl1", "ctl2", "ctl3"]) {
    t.true(rest.includes(`haproxy-start-${host}`), rest.join());
    const file = world.hostPath(host, "/etc/haproxy/haproxy.cfg");
    t.regex(fs.readFileSync(file, "utf8"), /inter 1500ms/);
  }
});

test.serial("config set stores a decimal as a number", async (t) => {
  const { status, stdout, stderr } = await run("config", "set", "nova.cpuAllocationRatio", "1.5");
  t.is(status, 0, stdout + stderr);
  const file = fs.readFileSync(path.join(project.work, `Pulumi.${STACK}.yaml`), "utf8");
  t.regex(file, /cpuAllocationRatio: 1\.5$/m);
});

test.serial("destroy removes the lab and its files", async (t) => {
  world.lab();
  const { status, stdout, stderr } = await run("destroy");
  t.is(status, 0, stdout + stderr);
  t.deepEqual(steps(), []);
  t.true(world.lab().includes("host --delete ctl1"));
  t.false(fs.existsSync(path.join(project.work, ".cloud")));
});
