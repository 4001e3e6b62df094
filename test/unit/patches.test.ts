import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { imageSpecs } from "../../components/hosts/lab-image";
import { runnerScript } from "../../components/hosts/runner";
import { PATCHES } from "../../components/release/patch-table";
import { patchFiles, sourceOf } from "../../components/release/patches";
import { parsedCloud } from "../fixtures/config/fixtures";
import { planOf } from "./support/plan";
import { unitOf, withAllPatches } from "./support/patches";
import { filesOf } from "./support/rendered";
import { room } from "./support/runner";

const read = (file: string) => fs.readFileSync(file, "utf8");

/** Whether it assigns to a part of an imported module, calls a private method, or edits an installed file. */
function isPatch(file: string): boolean {
  const text = read(file);
  if (/sed -i.*(?:-packages|\.py\b|time\.sleep)|\bsite \/ "\S+\.py"/.test(text)) return true;
  if (!file.endsWith(".py")) return false;
  if (file.endsWith("/after_import.py")) return false;
  if (/sys\.meta_path|@after_import/.test(text)) return true;
  const imports =
    /^from (?:barbican|cinder|designate|glance|heat|horizon|keystone(?!auth)|manila|neutron|nova|octavia|oslo|placement)\S* import ([\w, ]+)/gm;
  const names = [...text.matchAll(imports)].flatMap(([, list]) => list!.trim().split(", "));
  const changes = new RegExp(
    `^\\s*(?:${names.join("|")})\\.[\\w.]+ = |(?<!self)\\._[a-z]\\w*\\(`,
    "m",
  );
  return names.length > 0 && changes.test(text);
}

test("upstream knows of each patch, or the table has a report", (t) => {
  for (const { isPrivate, name, report, upstream } of PATCHES)
    t.truthy(isPrivate ? report : (report ?? upstream), name);
});

test("the table names each file that patches OpenStack, and no other", (t) => {
  const sources = ["components", "scripts/lib", "scripts/release"]
    .flatMap((folder) =>
      fs
        .readdirSync(folder, { recursive: true, encoding: "utf8" })
        .map((file) => `${folder}/${file}`),
    )
    .filter((file) => /\.(?:py|sh|ts)$/.test(file));
  // cinder_hosts.py only extends a class.
  const named = PATCHES.filter(({ name }) => name !== "cinder_hosts").map(sourceOf);
  t.deepEqual(named.sort(), sources.filter(isPatch).sort());
});

test("the runner's script with all patches fits into the variables that the lab gets it in", (t) => {
  const specs = imageSpecs(parsedCloud(withAllPatches("2026.1"), "dev"), {
    ref: () => ({ name: "", version: 1 }),
  });
  for (const { LAB_RUNNER: first, LAB_RUNNER_REST: rest } of specs.values()) {
    t.is(first! + rest!, runnerScript());
    for (const part of [first, rest])
      t.true(Buffer.byteLength(`LAB_RUNNER_REST=${part!}`) < 128 * 1024);
  }
});

test("a daemon doesn't start without a patch, and imports nothing that eventlet patches later", (t) => {
  const host = room(t);
  for (const { content, file } of patchFiles()) host.write(`host/${path.basename(file)}`, content);
  const start = (...names: string[]) =>
    spawnSync("python3", ["-Bc", "import sys; print(*sys.modules)"], {
      encoding: "utf8",
      env: { ...process.env, PYTHONPATH: host.at("host"), OPENSTACK_HA_PATCHES: names.join() },
    });
  const ofNova = PATCHES.filter(
    ({ daemons, ownFile }) => !ownFile && daemons.some((name) => name.startsWith("nova")),
  );
  const { stdout } = start(...ofNova.map(({ name }) => name));
  for (const name of ["nova_compute", "rpc_replies", "tls_errors"]) t.regex(stdout, RegExp(name));
  t.notRegex(stdout, /\b(logging|socket|threading)\b/);
  const failed = start("missing");
  t.is(failed.stdout, "");
  t.regex(failed.stderr, /expected the patch missing to load/);
});

for (const release of RELEASES)
  test.serial(`the daemons of ${release} load and check what the table says (slow)`, async (t) => {
    const files = filesOf(await planOf(withAllPatches(release)));
    for (const { daemons, name, onlyDebian, ownFile } of PATCHES)
      for (const daemon of daemons) {
        const unit = unitOf(files, daemon === "apis" ? "placement-api" : daemon).content;
        const names = (line: RegExp) => line.exec(unit)?.[1]!.split(/[ ,]/).includes(name) ?? false;
        const isNeeded = release === DEBIANS_RELEASE || !onlyDebian;
        t.is(names(/^ExecStartPre=\S+patched\.py \S+ (.*)/m), isNeeded, `${name} in ${daemon}`);
        t.is(
          names(/^Environment=OPENSTACK_HA_PATCHES=(.*)/m),
          isNeeded && !ownFile,
          `${name} in ${daemon}`,
        );
      }
    for (const { content, path: file } of files)
      if (content.includes("RABBIT__PROCESSNAME"))
        t.regex(content, /^Environment=PYTHONPATH=/m, file);
  });
