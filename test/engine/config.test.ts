import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import type { Cloud, StackSecrets } from "../../components/config";
import { optionsOf, SEED } from "../fixtures/config/fixtures";
import { added, edited, EXAMPLE, SAME } from "../fixtures/config/spellings";
import type { Outcome } from "../unit/support/runner";
import { Site } from "../unit/support/site";
import { Project, REPOSITORY } from "./support/engine";

// The CLI and a program under the real engine read a stack file alike. The program only loads the cloud, and declares no resource.

const TYPED = edited(
  EXAMPLE,
  ...Object.values(SAME).flat(),
  ["openstack-ha:region: RegionOne", "region: Paris\n  floor: 021"],
  ["name: ctl1", "name: ctl1.dc.example.org"],
  added("release: 2026.1"),
  added("capacity: {spareHosts: 1}"),
  added("secretVersions: {ceph-mon: 2}"),
  added("config: {nova.conf: {z: {a: yes, b: 1.0}, a: {c: True}}}"),
);

interface Loaded {
  readonly cloud: Cloud;
  readonly secrets: StackSecrets;
}

class EngineSite extends Site {
  static async open(t: ExecutionContext, stack: string): Promise<EngineSite> {
    const project = await Project.open("other");
    t.teardown(() => {
      project.close();
    });
    const site = new EngineSite(t, stack);
    site.env = { ...project.environment, STACK: "dev" };
    fs.symlinkSync(path.join(REPOSITORY, "node_modules"), path.join(site.folder, "node_modules"));
    const runtime = {
      name: "nodejs",
      options: { typescript: false, nodeargs: "--require tsx/cjs" },
    };
    const config =
      stack === TYPED ? { "openstack-ha:pacemaker": { value: { monitorSeconds: 7 } } } : {};
    site.write(
      JSON.stringify({ name: "openstack-lab", runtime, main: "main.js", config }),
      "Pulumi.yaml",
    );
    site.write("{}", "package.json");
    site.program("undefined");
    const { status, stderr } = await site.config("set seed --secret", `${SEED}\n`);
    t.is(status, 0, stderr);
    return site;
  }

  /** @param args JavaScript. */
  program(args: string): void {
    this.write(
      `const config = require(${JSON.stringify(path.join(REPOSITORY, "components/config"))});
      const { BUILT_IN } = require(${JSON.stringify(path.join(REPOSITORY, "components/services"))});
      const pulumi = require("@pulumi/pulumi");
      config.loadCloud(BUILT_IN, ${args});
      const loaded = { cloud: config.configurationOf(config.loadCloud(BUILT_IN, ${args})), secrets: config.loadStackSecrets(BUILT_IN) };
      require("node:fs").writeFileSync("loaded.json", JSON.stringify(loaded));`,
      "main.js",
    );
  }

  pulumi(...args: string[]): Promise<Outcome> {
    return this.run("pulumi", [...args, "--stack", "dev", "--non-interactive"]);
  }

  async preview(...flags: string[]): Promise<Loaded & { stdout: string }> {
    const { status, stdout, stderr } = await this.pulumi("preview", "--json", ...flags);
    if (status !== 0) throw new Error(stdout + stderr);
    return { ...(JSON.parse(this.read("loaded.json")) as Loaded), stdout };
  }

  async checked(): Promise<Cloud> {
    return (JSON.parse((await this.config("check --json")).stdout) as { configuration: Cloud })
      .configuration;
  }
}

test.serial("both resolve the same cloud, also after Pulumi has rewritten the file", async (t) => {
  const site = await EngineSite.open(t, TYPED);
  t.regex((await site.config("set secrets.nova-bd --secret", SEED)).stderr, /did you mean nova-db/);
  await site.config('set secrets["bmc-ctl1.dc.example.org"] --secret', "012345670123");
  t.true(site.read().startsWith(TYPED), "secrets leave the other lines as they are");
  t.is((await site.config("get region")).stdout, "Paris\n");

  const { cloud, secrets, stdout } = await site.preview();
  t.like(cloud, { region: "Paris", pacemaker: { monitorSeconds: 7 } });
  t.is(JSON.stringify(await site.checked()), JSON.stringify(cloud));
  t.deepEqual(secrets, { seed: SEED, secrets: { "bmc-ctl1": "012345670123" } });
  t.is(stdout.match(/secretVersions\.ceph-mon: a running cloud/g)?.length, 1);

  const moved = { ...cloud, region: "Lyon" };
  t.deepEqual((await site.preview("--config", "region=Lyon")).cloud, moved);
  t.notRegex(site.read(), /<</);
  t.deepEqual(await site.checked(), moved);
});

test.serial(
  "plain Pulumi refuses what only the file shows, unless it reads another file",
  async (t) => {
    const site = await EngineSite.open(t, TYPED);
    site.write(edited(site.read(), ["Paris", "Lyon"]), "other.yaml");
    const wrong = edited(
      site.read(),
      ["id: 21", "id: 021"],
      ["  openstack-ha:neutron", "#"],
      [/^/, "openstack-ha:neutron: {}\n"],
    );
    site.write(wrong);
    const { status, stdout } = await site.pulumi("up", "--yes", "--skip-preview");
    t.not(status, 0);
    t.regex(stdout, /Pulumi\.dev\.yaml:\d+: hosts\[8\]\.id: 021 has a leading zero/);
    t.regex(stdout, /Pulumi\.dev\.yaml:1: openstack-ha:neutron: it is outside of `config`/);
    t.is((await site.preview("--config-file", "other.yaml")).cloud.region, "Lyon");
    t.regex((await site.config("set secrets.nova-db --secret", SEED)).stderr, /leading zero/);
    t.is(site.read(), wrong);
  },
);

test.serial("with arguments, only the secrets come from the stack file", async (t) => {
  const site = await EngineSite.open(t, "config:\n  region: Paris\n  secrets: of the site\n");
  const args = JSON.stringify(optionsOf(EXAMPLE));
  site.program(args);
  const { cloud, secrets } = await site.preview();
  t.deepEqual([cloud.region, secrets], ["RegionOne", { seed: SEED }]);

  site.program(`{ ...${args}, seed: "hunter2", vips: { public: pulumi.output("a") } }`);
  site.write(edited(site.read(), added("openstack-ha:haproxy: {fall: 3}")));
  const { message } = await t.throwsAsync(site.preview());
  t.regex(message, /vips\.public: it is an Output/);
  t.regex(message, /seed: secrets belong in the stack file/);
  t.regex(message, /openstack-ha:haproxy: it is in the stack file, but/);
  t.notRegex(message, /hunter2/);
});
