import test, { type ExecutionContext } from "ava";
import { PACKAGE } from "../../components/util/paths";
import { Site } from "../support/site";

// docs/package.md as a site follows it: npm installs the package into an empty folder, and plain pulumi builds a real lab.
// tools/scenarios does the same with the tarball.

const PULUMI = 'eval "$(./cloud env -s site)"; pulumi';

async function newSite(t: ExecutionContext, source: (site: Site) => string, flags = "") {
  t.timeout(60 * 60_000);
  const site = new Site();
  await site.run(`npm init -y; npm install --ignore-scripts ${source(site)}`);
  await site.run(`npx --no-install openstack-ha init -s site ${flags}`, true);
  // Beside a person's own lab.
  const moved = site.read("Pulumi.site.yaml").replaceAll("10.77.", "10.95.");
  site.write("Pulumi.site.yaml", moved);
  t.teardown(async () => {
    await site.run("./cloud destroy -s site", true);
    site.remove();
  });
  return site;
}

test.serial("from a git URL: a cloud with Keystone alone, and a project in it", async (t) => {
  const site = await newSite(t, () => `git+file://${PACKAGE}`, "--keystone-only");
  site.write(
    "index.ts",
    `import * as openstack from "@pulumi/openstack";
${site.read("index.ts")}
export const { id } = new openstack.identity.Project("research", {}, { provider: cloud.provider });`,
  );
  const said = await site.run(`${PULUMI} up --yes`, true);
  t.regex(said, /all \d+ checks passed/);
  t.log(/^Duration: .*/m.exec(said)?.[0]);
  const id = (await site.run(`${PULUMI} stack output id`)).trim();
  t.is(
    await site.run(
      `./cloud ssh -s site ctl2 "mariadb -BNe \\"SELECT LEFT(name, 8) FROM keystone.project WHERE id='${id}'\\""`,
    ),
    "research\n",
  );
  await site.run(`${PULUMI} up --yes --expect-no-changes; ./cloud drift -s site`);
});
