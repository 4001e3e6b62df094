import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { isOfTeam, TEAM } from "../../components/core/state";
import { BUILT_IN } from "../../components/services";
import { parsePlan, type Plan, plainMessage } from "../../plan/plan";
import { report } from "../../plan/report/markdown";
import { readStackFile } from "../fixtures/config/fixtures";
import { Project, REPOSITORY } from "./support/engine";

// Previews of examples/team.ts, with the real engine and provider.

const EXAMPLE = fs.readFileSync(path.join(REPOSITORY, "examples/team.ts"), "utf8");

/** A team that the example lacks. */
function formerTeam(): object[] {
  const urn = (type: string, name: string): string =>
    `urn:pulumi:dev::openstack-ha::${type}::${name}`;
  const [project, provider] = ["openstack:identity/project:Project", "pulumi:providers:openstack"];
  return [
    {
      ...{ urn: urn(provider, "former"), type: provider, custom: true, id: "1" },
      inputs: { authUrl: "http://keystone.invalid/v3", userName: "a", password: "b" },
    },
    { urn: urn(TEAM, "former"), type: TEAM, custom: false },
    {
      ...{ urn: urn(`${TEAM}$${project}`, "former"), type: project, custom: true, id: "p1" },
      ...{ parent: urn(TEAM, "former"), provider: `${urn(provider, "former")}::1` },
      inputs: { name: "former" },
    },
  ];
}

async function previewOf(t: ExecutionContext, program: string): Promise<Plan> {
  const project = await Project.open("dev");
  t.teardown(() => {
    project.close();
  });
  const [index, state] = [
    path.join(project.work, "index.ts"),
    path.join(project.folder, "state.json"),
  ];
  fs.rmSync(index);
  fs.writeFileSync(index, program);
  const file = await project.seededFile("dev", "site", readStackFile("Pulumi.laptop.yaml"));
  const exported = JSON.parse((await project.pulumi("stack", "export", "-s", "dev")).stdout) as {
    deployment: object;
  };
  Object.assign(exported.deployment, { resources: formerTeam() });
  fs.writeFileSync(state, JSON.stringify(exported));
  t.like(await project.pulumi("stack", "import", "-s", "dev", "--file", state), { status: 0 });
  const { stdout } = await project.pulumi("preview", "--json", "-s", "dev", "--config-file", file);
  return parsePlan(stdout);
}

const messages = ({ diagnostics = [] }: Plan, wanted: string): string[] =>
  diagnostics
    .filter(({ severity }) => severity === wanted)
    .map(({ message }) => plainMessage(message));

test.serial(
  "the report has a row for each of a team's resources, and warns of one that leaves",
  async (t) => {
    const existing = '{ name: "shop-developers" }, { name: "staff", existing: true }';
    const plan = await previewOf(t, EXAMPLE.replace('{ name: "shop-developers" }', existing));
    t.deepEqual(messages(plan, "error"), []);
    t.deepEqual(
      messages(plan, "warning").flatMap((line) => line.match(/team \w+: .*/) ?? []),
      ["team former: up deletes its project, or refuses if it is still in use"],
    );
    const text = report(plan, { catalogue: BUILT_IN, stack: "dev", limit: Infinity });
    const parts = plan.steps.filter(
      (step) => isOfTeam(step) && step.newState?.type.startsWith("openstack:"),
    );
    t.is(parts.length, 18);
    t.is(text.match(/^\| create \| `openstack:/gm)?.length, parts.length);
    t.regex(text, /`openstack:identity:User` \| `alice` \| .*`password`: `\[secret\]`/);
    t.regex(text, /`former \(openstack:identity:Project\)` is deleted/);
  },
);

test.serial("a mistake in a team is one error, and nothing else is planned", async (t) => {
  const plan = await previewOf(t, EXAMPLE.replace("priority: 10", "priority: 1000"));
  t.deepEqual(
    messages(plan, "error").map((line) => line.replace(/^error: /, "")),
    [
      'the configuration of stack dev has an error:\nTeam "shop": priority: 1000 is too large. Fix: use -100 to 100',
    ],
  );
  t.deepEqual(
    plan.steps.filter(({ urn }) => !urn.includes("pulumi:pulumi:Stack")),
    [],
  );
});
