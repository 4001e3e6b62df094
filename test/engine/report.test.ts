import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test from "ava";
import { linkProject, planned } from "../../cli/project/room";
import { compare } from "../../plan/report/compare";
import { needPulumi, REPOSITORY } from "./support/engine";
import { temporaryFolder } from "../unit/support/runner";
import { CLOUD } from "../../components/core/state";

// A pull request's report depends on what the engine writes into a plan. The suite commands, which CI leaves out, tests its text.

test("a name that a provider chooses at random is no change between two checkouts", async (t) => {
  needPulumi();
  const [before, after] = await Promise.all([1, 2].map(() => planned(REPOSITORY, "laptop")));
  t.deepEqual(
    compare(before!, after!).steps.filter(({ op }) => op !== "same"),
    [],
  );
  t.like(before!.plan.steps.find(({ newState }) => newState?.type === CLOUD)?.newState?.outputs, {
    configuration: { stack: "laptop" },
  });
  t.notDeepEqual(before!.inputs, after!.inputs, "the stack has such a name");
});

test("an error in index.ts has its line, and no colour or temporary folder", async (t) => {
  needPulumi();
  const site = path.join(temporaryFolder(t), "site");
  linkProject(REPOSITORY, site);
  fs.copyFileSync(
    path.join(REPOSITORY, "Pulumi.laptop.yaml"),
    path.join(site, "Pulumi.laptop.yaml"),
  );
  fs.rmSync(path.join(site, "index.ts"));
  fs.writeFileSync(
    path.join(site, "index.ts"),
    'import * as library from "openstack-ha";\n\ntype Unused = string;\nnew library.OpenStackClod("cloud");\n',
  );
  const { message } = await t.throwsAsync(planned(site, "laptop"));
  t.regex(message, /OpenStackClod is not a constructor\n +at .*\(index\.ts:4:1\)/);
  t.false(message.includes(os.tmpdir()) || message.includes("\u001b"), message);
});
