import * as fs from "node:fs";
import test from "ava";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { ADVISORIES, DEBIANS_VERSIONS } from "./support/advisories";
import { development } from "./support/clouds";
import { planOf } from "./support/plan";
import { filesOf } from "./support/rendered";

const KEYS =
  /^(?:affects|closed|cves|debian|name|only_debian|patch|releases|renders|risk|test|unreachable)$/;

test("each advisory has known keys and packages, and ranges of whole versions", (t) => {
  for (const advisory of ADVISORIES) {
    for (const key of Object.keys(advisory)) t.regex(key, KEYS, advisory.name);
    for (const [name, ranges] of Object.entries(advisory.affects)) {
      t.truthy(DEBIANS_VERSIONS[name], `${advisory.name}: add ${name} to [debian]`);
      t.regex(ranges, /^(?:(?:<=?|>=|==)\d+\.\d+\.\d+(?:,? |$))+$/, advisory.name);
    }
  }
});

test("no advisory is open in a version that a cloud runs", (t) => {
  for (const { name, releases, ...each } of ADVISORIES) {
    if (releases.length === 0) {
      t.falsy(each.closed ?? each.unreachable, `${name} is fixed: drop its verdict and its patch`);
      continue;
    }
    t.true(!each.closed !== !each.unreachable, `${name} is open in ${releases.join(" and ")}`);
    if (each.only_debian) t.deepEqual(releases, [DEBIANS_RELEASE], name);
    if (each.closed) t.truthy(each.test, `${name} needs a test`);
    if (each.unreachable) t.truthy(each.test ?? each.renders, `${name} needs a test, or renders`);
    if (each.test) t.true(fs.readFileSync(each.test, "utf8").includes(name), `test of ${name}`);
  }
});

for (const release of RELEASES)
  test.serial(`the files of ${release} have what each verdict says (slow)`, async (t) => {
    const files = filesOf(
      await planOf({
        ...development.options,
        release,
        security: { tls: "required" },
        services: ["barbican", "manila", "object-storage"],
        volumeBackends: [{ name: "array", driver: "cinder.volume.drivers.pure.PureISCSIDriver" }],
      }),
    );
    const loaded = files.flatMap(
      ({ content }) =>
        /^Environment=OPENSTACK_HA_PATCHES=(.*)/m.exec(content)?.[1]!.split(",") ?? [],
    );
    for (const { name, patch, releases, renders = [] } of ADVISORIES) {
      if (!releases.includes(release)) continue;
      if (patch) t.true(loaded.includes(patch), `${name}: no unit loads ${patch}`);
      for (const { file, has, lacks } of renders) {
        const copies = files.filter(({ path }) => path === file);
        t.not(copies.length, 0, `${name}: no host has ${file}`);
        for (const { content, host } of copies)
          t.is(new RegExp(has ?? lacks!, "m").test(content), !lacks, `${name}: ${file} on ${host}`);
      }
    }
  });
