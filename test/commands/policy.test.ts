import * as path from "node:path";
import test from "ava";
import { readStackFile, set, type Options } from "../fixtures/config/fixtures";
import { Project, REPOSITORY, type Outcome } from "../engine/support/engine";

// The policy pack in Pulumi itself: a stack that keeps its rules, and one that breaks an advisory and a mandatory one.

const STACK = "dev";
const options = readStackFile("Pulumi.five.yaml");

let project: Project;

test.before(async () => {
  project = await Project.open(STACK);
});

test.after.always(() => {
  // Not there if there is no pulumi.
  (project as Project | undefined)?.close();
});

async function preview(name: string, cloud: Options, seed: boolean): Promise<Outcome> {
  const file = await project[seed ? "seededFile" : "configFile"](STACK, name, cloud);
  // The program would refuse before the pack is asked.
  return project.run(
    ["env", "OPENSTACK_HA_SKIP=policies"],
    ...["preview", "--stack", STACK, "--config-file", file],
    ...["--policy-pack", path.join(REPOSITORY, "policy")],
  );
}

test.serial("the development stack keeps all rules, with a seed and without one", async (t) => {
  for (const seed of [true, false]) {
    const { status, stderr, stdout } = await preview(`seed-${seed}`, options, seed);
    t.is(status, 0, stdout + stderr);
    t.regex(stdout, /✅ openstack-ha@v/);
    t.notRegex(stdout, /\[(?:mandatory|advisory)\]/);
  }
});

test.serial(
  "advice is shown and stops nothing; a broken mandatory rule stops the preview",
  async (t) => {
    const cloud = structuredClone(options);
    set(cloud, "ceph.replicas", 2);
    set(cloud, "ceph.minReplicas", 1);
    const advised = await preview("two-copies", cloud, true);
    t.is(advised.status, 0, advised.stdout + advised.stderr);
    t.regex(advised.stdout, /\[advisory\] +ceph-two-at-least/);
    t.regex(
      advised.stdout,
      /ceph\.minReplicas: expected 2 or more, got 1\. Fix: set ceph\.replicas to 3/,
    );

    set(cloud, "tls", {
      certificate: "test/fixtures/tls/expired.pem",
      authority: "test/fixtures/tls/expired.pem",
    });
    const refused = await preview("expired", cloud, true);
    t.not(refused.status, 0);
    t.regex(refused.stdout, /\[mandatory\] +certificate-in-date/);
  },
);
