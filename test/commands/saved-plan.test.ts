import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { collect, type Outcome } from "../../components/util/process";
import { readStackFile } from "../fixtures/config/fixtures";
import { Project } from "../engine/support/engine";

// What commands write to standard output for other commands, by the real engine.

const STACK = "saved";
let project: Project;

test.before(async () => {
  project = await Project.open(STACK);
  const file = await project.seededFile(STACK, STACK, readStackFile("Pulumi.controllers.yaml"));
  fs.copyFileSync(file, path.join(project.work, `Pulumi.${STACK}.yaml`));
});

test.after.always(() => {
  // Not there if there is no pulumi.
  (project as Project | undefined)?.close();
});

function cloud(line: string, input = ""): Promise<Outcome> {
  const env = { ...project.environment, STACK };
  return collect("./cloud", line.split(" "), { cwd: project.work, env, input });
}

test.serial("preview prints Pulumi's JSON, which a report and explain read", async (t) => {
  const preview = await cloud("preview -- --json --show-sames");
  t.is(preview.status, 0, preview.stderr);
  // Only the saved plan has this resource.
  const plan = preview.stdout.replaceAll("registration-project-service", "saved-project");
  const report = await cloud("preview --report --plan -", plan);
  t.regex(report.stdout, /^## `saved`/m, report.stderr);
  t.notRegex(report.stdout, /not checked/);
  const other = await cloud("preview --report --plan -", plan.replaceAll(":saved::", ":other::"));
  t.regex(other.stdout, /The policies were not checked/, other.stderr);
  fs.writeFileSync(path.join(project.work, "plan.json"), plan);
  const explained = await cloud("explain --plan plan.json saved-project");
  t.is(explained.status, 0, explained.stderr);
  t.regex(explained.stdout, /keystone-start/);
});

test.serial("a file that is no plan is refused", async (t) => {
  const { status, stderr } = await cloud("preview --report --plan Pulumi.yaml");
  t.is(status, 2);
  t.regex(stderr, /^error: --plan Pulumi\.yaml: expected a plan, got other text\. Fix: /);
});

test.serial("a certificate request has standard output to itself", async (t) => {
  const { stdout, stderr } = await cloud("certificate request --name cloud.example.org");
  t.regex(stdout, /^-----BEGIN CERTIFICATE REQUEST-----/, stderr);
});
