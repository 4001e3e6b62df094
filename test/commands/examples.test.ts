import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { unbundled } from "../../plan/bundles";
import { nameOf, type Plan } from "../../plan/plan";
import { Project, REPOSITORY } from "../engine/support/engine";
import { readStackFile } from "../fixtures/config/fixtures";

// `pulumi preview` of every example, by the real engine. unit/layouts.test.ts looks into their plans.

let project: Project;

test.before(async () => {
  project = await Project.open("example");
});
test.after.always(() => {
  project.close();
});

for (const name of fs
  .readdirSync(path.join(REPOSITORY, "examples"))
  .filter((each) => each.endsWith(".yaml"))) {
  test.serial(name, async (t) => {
    const file = await project.seededFile("example", name, readStackFile(`examples/${name}`));
    const { status, stdout, stderr } = await project.pulumi(
      "preview",
      "--stack",
      "example",
      "--config-file",
      file,
      "--json",
    );
    t.is(status, 0, stderr + stdout.slice(-2000));
    t.true(
      unbundled(JSON.parse(stdout) as Plan).steps.some(({ urn }) =>
        nameOf(urn).startsWith("nova-compute-start-"),
      ),
    );
  });
}
