import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { EngineEvent, OpType } from "@pulumi/pulumi/automation";
import { forThisStack } from "../../cli/outcome";
import { program } from "../../cli/program";
import { changeLines, Progress } from "../../cli/progress";

// ./cloud without a cloud.

const ROOT = path.join(__dirname, "../..");

function cloud(...args: string[]): { status: number | null; stdout: string; stderr: string } {
  return spawnSync(path.join(ROOT, "cloud"), args, { encoding: "utf8", cwd: "/" });
}

test("help names every command, and asks for nothing that is not installed", (t) => {
  const { status, stdout } = cloud("--help");
  t.is(status, 0);
  for (const command of program.commands)
    t.regex(stdout, new RegExp(`^  ${command.name()}\\b`, "m"));
});

test("a reader that ends early is no error", (t) => {
  const script = `set -o pipefail; ${path.join(ROOT, "cloud")} --help | true`;
  const { status, stderr } = spawnSync("bash", ["-c", script], { encoding: "utf8" });
  t.deepEqual([status, stderr], [0, ""]);
});

for (const [args, message] of [
  [["upp"], /unknown command 'upp'\n\(Did you mean up\?\)/],
  [["up", "--skip-police"], /unknown option '--skip-police'/],
  [["up", "--stack", "nowhere"], /the stack nowhere has no file Pulumi\.nowhere\.yaml\. Fix: /],
  [["lab", "power", "down", "ctl1"], /Allowed choices are on, off/],
  [["status", "--wait", "5m"], /argument '5m' is invalid\. Give a whole number/],
] as const) {
  test(`what cannot run ends with exit code 2: ${args.join(" ")}`, (t) => {
    const { status, stderr } = cloud(...args);
    t.is(status, 2);
    t.regex(stderr, message);
  });
}

test("what only lacks the id of something that failed is no error of its own", (t) => {
  const progress = new Progress("unit-test", "up", []);
  t.teardown(() => {
    fs.rmSync(path.join(ROOT, path.dirname(progress.logFile)), { recursive: true });
  });
  const printed: string[] = [];
  progress.print = (line) => void printed.push(line);
  for (const message of [
    "router has a problem: Missing required argument",
    "keystone start on ctl1: expected it to answer",
    "quota has a problem: Missing required argument",
    "update failed",
  ])
    progress.engine.onEvent({
      ...{ sequence: 0, timestamp: 0 },
      diagnosticEvent: { color: "never", message, severity: "error" },
    });
  t.deepEqual(printed, [
    "error: router has a problem: Missing required argument",
    "error: keystone start on ctl1: expected it to answer",
  ]);
});

test("up knows whether it has created something, also without a preview", (t) => {
  const progress = new Progress("unit-test-creates", "up", ["cmp1"]);
  t.teardown(() => {
    fs.rmSync(path.join(ROOT, path.dirname(progress.logFile)), { recursive: true });
  });
  const createsAfter = (op: OpType, planning = false): boolean => {
    const urn = "urn::nova-start-cmp1";
    const metadata = { op, urn, new: { custom: true, urn } };
    progress.engine.onEvent({ resourcePreEvent: { metadata, planning } } as EngineEvent);
    return progress.creates;
  };
  t.false(createsAfter("create", true));
  t.false(createsAfter("update"));
  t.true(createsAfter("create"));
});

test("a suggested command is for the stack that the message is about", (t) => {
  t.is(forThisStack("./cloud up", "dev"), "./cloud up");
  t.is(forThisStack("Fix: run `./cloud up` again", "prod"), "Fix: run `./cloud up -s prod` again");
  t.is(forThisStack("./cloud host drain cmp1", "prod"), "./cloud host drain -s prod cmp1");
  t.is(forThisStack("./cloud status -s lab", "prod"), "./cloud status -s lab");
});

test("what changes alike on several hosts is one line", (t) => {
  const changes = new Map<string, OpType>([
    ["haproxy-start-ctl2", "update"],
    ["haproxy-start-ctl1", "update"],
    ["content-flavor", "create"],
  ]);
  t.deepEqual(changeLines(changes, ["ctl1", "ctl2"]), [
    "  ~ haproxy-start  ctl1 ctl2",
    "  + content-flavor",
  ]);
});
