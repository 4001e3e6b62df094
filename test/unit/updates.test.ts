import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { leftOut } from "../../cli/operations/survey";
import type { Cloud } from "../../components/config";
import { parseFix, parseLock } from "../../components/config/release";
import { parseRecord } from "../../components/config/update-record";
import { service } from "../../components/core/catalogue";
import type { Context } from "../../components/core/context";
import { contentOf } from "../../components/engine/contents";
import { Journal } from "../../components/core/journal";
import { releaseRefusals } from "../../components/guards/release";
import type { Host } from "../../components/core/host";
import { lockOf, prefix } from "../../components/release/environment";
import { BUILT_IN } from "../../components/services";
import type { Change } from "../../plan/report/changes";
import { packageUpdates } from "../../plan/report/operations";
import { releaseEffects } from "../../plan/report/release";
import { type Options, parsedCloud } from "../fixtures/config/fixtures";
import { added, edited, EXAMPLE } from "../fixtures/config/spellings";
import { development } from "./support/clouds";
import { room } from "./support/runner";
import { Site } from "./support/site";

const cloudWith = (more: Options = {}) =>
  parsedCloud({ ...development.options, release: "2026.1", ...more }, "dev");
const cloud = cloudWith();

const diff = (file: string, from = "unsafe", to = "safe") =>
  `diff --git a/${file} b/${file}\n--- a/${file}\n+++ b/${file}\n@@ -1 +1 @@\n-${from}\n+${to}\n`;

/** Of a service's step on the first controller. */
function changeOf(name: string, from: Cloud, to: Cloud): Change {
  const [before, after] = [from, to].map((each) =>
    contentOf(
      { cloud: each, hosts: each.hosts } as unknown as Context,
      service(BUILT_IN, name),
      "configure",
      each.hosts[0] as Host,
    ),
  );
  return { after, before, host: "ctl1", name: `${name}-configure-ctl1` } as unknown as Change;
}

test("the report credits no CVE of code that the environment replaces", (t) => {
  const notice = (release: string, format: number, field: string) => {
    const update = parseRecord(`format: ${format}
snapshot: 20261201T000000Z
groups:
  - hosts: [ctl1]
    reboot: false
    restarts: []
    packages:
      glance-api: {from: 1-1, to: 1-2, closes: [CVE-2099-1]}
      python3-glance: {from: 1-1, to: 1-2, ${field}: [CVE-2099-1]}
      haproxy: {from: 1-1, to: 1-2, closes: [CVE-2099-2]}`);
    return packageUpdates(
      BUILT_IN.services,
      changeOf("updates", cloud, { ...cloud, release, update }),
      [],
    )[0]!.notice;
  };
  const open = "closes CVE-2099-2. CVE-2099-1 may stay open in OpenStack's environment";
  t.is(notice("2026.1", 2, "replaced"), open);
  t.is(notice("2026.1", 1, "closes"), open);
  t.is(notice("2026.1", 2, "closes"), "closes CVE-2099-1, CVE-2099-2");
  t.is(notice("2025.1", 1, "closes"), "closes CVE-2099-1, CVE-2099-2");
});

test("a package that an update leaves out is named once, with its hosts", (t) => {
  const lines = [
    ["held", "nova", "2"],
    ["restart", "reboot"],
  ];
  t.deepEqual(leftOut(["a", "b"].map((name) => ({ host: { name }, lines }))), [
    "the update of a, b leaves out nova 2",
  ]);
});

test("a patch gives a new environment, and the report names its CVEs", (t) => {
  const text = `Closes CVE-2099-2\n\n${diff("glance/api.py", "# CVE-2000-1")}`;
  const carrying = (content: string) => ({
    ...cloud,
    fixes: [parseFix("cve-2099-1.patch", content)],
  });
  const patched = carrying(text);
  t.not(prefix(patched), prefix(cloud));
  t.not(prefix(patched), prefix(carrying(text.replace("+safe", "+safer"))));
  t.is(prefix(patched), prefix(carrying(`Reviewed.\n${text}`.replaceAll("\n", "\r\n"))));
  const notice = (from: Cloud, to: Cloud) =>
    releaseEffects(changeOf("release", from, to), undefined)[0]?.notice;
  t.is(notice(cloud, patched), "gets cve-2099-1.patch (closes CVE-2099-1 and CVE-2099-2)");
  t.is(notice(patched, cloud), "loses cve-2099-1.patch (was for CVE-2099-1 and CVE-2099-2)");
  t.is(notice(patched, patched), undefined);
});

test("updates.patches takes only patches in the project", (t) => {
  for (const file of ["../a.patch", "/a.patch", "-a.patch", "a b.patch", "README.md"])
    t.throws(() => cloudWith({ updates: { patches: [file] } }), {
      message: /is not the path of a patch/,
    });
  t.throws(() => cloudWith({ updates: { patches: ["none.patch"] } }), {
    message: /patches\[0\]: none.patch: it does not exist/,
  });
  t.throws(() => parseFix("a.patch", "<html>"), { message: /expected a unified diff/ });
});

test("a patch for Debian's release gets a warning (slow)", async (t) => {
  const stack = EXAMPLE.replace(/^ {2}openstack-ha:release:.*\n/m, "");
  const site = new Site(
    t,
    edited(stack, added('release: "2025.1"'), added("updates: {patches: [a.patch]}")),
  );
  site.write(diff("glance/api.py"), "a.patch");
  t.regex((await site.config("check")).stderr, /^warning: .*updates\.patches: has no effect/m);
});

/** Applies patches to an environment inside a git repository, as a cache in CI can be. */
function applied(t: ExecutionContext, ...patches: string[]) {
  const r = room(t);
  execFileSync("git", ["init", "--quiet", r.root]);
  r.write("host/glance/api.py", "unsafe\n");
  const program =
    "import fixes, pathlib, sys; site, *files = map(pathlib.Path, sys.argv[1:]); fixes.apply_fixes(site, files)";
  const files = patches.map((text, i) => r.write(`${i}.patch`, text));
  const { status, stderr } = spawnSync("python3", ["-Bc", program, r.at("host"), ...files], {
    cwd: "scripts/release",
    encoding: "utf8",
  });
  return { code: r.read("host/glance/api.py"), status, stderr };
}

test("patches apply in their order, without upstream's tests and notes", (t) => {
  const upstream = [
    "doc/a.rst",
    "glance/api.py",
    "glance/test/a.py",
    "glance/tests.py",
    "glance/tests/unit/a.py",
    "releasenotes/a.yaml",
  ]
    .map((file) => diff(file))
    .join("");
  const second = diff("glance/api.py", "safe", "safer").replaceAll("\n", "\r\n");
  t.deepEqual(applied(t, upstream, second), { code: "safer\n", status: 0, stderr: "" });
});

for (const [what, patch, status, message] of [
  [
    "is there already",
    diff("glance/api.py", "old", "unsafe"),
    0,
    /^warning: .*has 0.patch already/,
  ],
  [
    "doesn't fit",
    diff("glance/api.py", "other"),
    1,
    /0.patch doesn't fit \(.*glance\/api.py:1\)\. Fix: /,
  ],
  ["has other paths", diff("src/glance/api.py"), 1, /expected changes of a package/],
  ["is cut off", diff("glance/api.py").slice(0, -6), 1, /^0.patch: corrupt patch/],
  ["leaves the environment", diff("glance/../../0.patch"), 1, /invalid path/],
] as const)
  test(`a patch that ${what} changes nothing, and is reported`, (t) => {
    const outcome = applied(t, patch);
    t.like(outcome, { code: "unsafe\n", status });
    t.regex(outcome.stderr, message);
  });

test("up refuses a driver's library that the lock file lacks", (t) => {
  const state = { resources: [], pending: [] };
  const refusals = (each: Cloud) => releaseRefusals(each, state, new Journal(state));
  const driver = "cinder.volume.drivers.pure.PureISCSIDriver";
  const needing = cloudWith({
    volumeBackends: [{ name: "array", driver, pythonPackages: ["oslo.log", "Array_Client"] }],
  });
  t.deepEqual(refusals(needing), [
    "volumeBackends[0].pythonPackages: the lock file lacks array-client. Fix: ./cloud update --lock",
  ]);
  const lock = { ...lockOf(cloud), versions: { "array-client": "1", "oslo-log": "1" } };
  t.deepEqual(refusals({ ...needing, lock }), []);
  t.deepEqual(refusals({ ...needing, release: "2025.1" }), []);
});

test("the shipped lock file has the fixes that its release asks for", (t) => {
  const read = (ending: string) => fs.readFileSync(`scripts/release/2026.1.${ending}`, "utf8");
  const { versions } = parseLock(read("txt"));
  for (const [line, name, least] of read("in").matchAll(/^(\S+)>=(\S+)/gm))
    t.true(versions[name!]!.localeCompare(least!, "en", { numeric: true }) >= 0, line);
});
