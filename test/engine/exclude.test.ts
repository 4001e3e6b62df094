import test from "ava";
import { readStackFile } from "../fixtures/config/fixtures";
import { Project } from "./support/engine";

// `pulumi up --exclude` on a new cloud. What it leaves out has no outputs, although it is no preview.

const STACK = "partial";

test("an update may leave out a step whose answers other resources read", async (t) => {
  const project = await Project.open(STACK);
  t.teardown(() => {
    project.close();
  });
  const file = await project.seededFile(STACK, "seeded", readStackFile("Pulumi.five.yaml"));
  const { status, stdout, stderr } = await project.run(
    ["env", "OPENSTACK_HA_SKIP=health"],
    ...["up", "--yes", "--skip-preview", "--stack", STACK, "--config-file", file],
    ...["--exclude", "**:Command::*", "--exclude-dependents"],
  );
  t.is(status, 0, stdout + stderr);
  t.regex(stdout, /Registration registration creat/);
  t.notRegex(stdout, /(Command|RoleAssignment) \S+ creat/);
});
