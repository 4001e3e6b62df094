import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import test from "ava";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { development } from "./support/clouds";
import { planOf, stepsOf } from "./support/plan";

const read = (file: string) => fs.readFileSync(file, "utf8");

const documented = read("docs/patches.md")
  .split(/^### /m)
  .slice(1)
  .map((section) => ({
    name: section.split("\n")[0]!,
    facts: new Map(
      [...section.matchAll(/^- \*\*(.+?):\*\* (.+)/gm)].map(([, key, text]) => [key!, text!]),
    ),
  }));

/** patched.py doesn't check these. */
const UNGUARDED = ["oslo.messaging", "resumable", "sitecustomize"];

const guardedIn = (release: string) =>
  documented
    .filter(
      ({ facts, name }) => facts.get("Releases")!.includes(release) && !UNGUARDED.includes(name),
    )
    .map(({ name }) => name)
    .sort();

/** Whether it assigns to a part of an imported module, calls a private method, or edits an installed file. */
function isPatch(file: string): boolean {
  const text = read(file);
  if (/sed -i.*(?:-packages|\.py\b|time\.sleep)|\bsite \/ "\S+\.py"/.test(text)) return true;
  if (!file.endsWith(".py")) return false;
  if (file.endsWith("/after_import.py")) return false;
  if (/sys\.meta_path|@after_import/.test(text)) return true;
  const imports =
    /^from (?:barbican|cinder|designate|glance|heat|horizon|keystone|manila|neutron|nova|octavia|oslo|placement)\S* import ([\w, ]+)/gm;
  const names = [...text.matchAll(imports)].flatMap(([, list]) => list!.trim().split(", "));
  const changes = new RegExp(
    `^\\s*(?:${names.join("|")})\\.[\\w.]+ = |(?<!self)\\._[a-z]\\w*\\(`,
    "m",
  );
  return names.length > 0 && changes.test(text);
}

test("docs/patches.md says the same things of each patch", (t) => {
  for (const { facts, name } of documented)
    t.deepEqual(
      [...facts.keys()],
      ["What", "Why", "Code", "Releases", "Upstream's bug", "Drop it"],
      name,
    );
});

test("docs/patches.md names each file that patches OpenStack, and no other", (t) => {
  const sources = ["components", "scripts/lib", "scripts/release"]
    .flatMap((folder) =>
      fs
        .readdirSync(folder, { recursive: true, encoding: "utf8" })
        .map((file) => `${folder}/${file}`),
    )
    .filter((file) => /\.(?:py|sh|ts)$/.test(file));
  const named = documented.flatMap(({ facts }) => facts.get("Code")!.match(/\w+\/[^`]+/g) ?? []);
  t.deepEqual(named.sort(), sources.filter(isPatch).sort());
});

for (const release of RELEASES) {
  test(`an update of ${release} checks the patches of docs/patches.md`, (t) => {
    const names = `set(RELIES_ON)${release === DEBIANS_RELEASE ? "" : " - ONLY_FOR_DEBIANS"}`;
    const program = `from patched import *; print(*sorted(${names}), end="")`;
    t.deepEqual(
      execFileSync("python3", ["-Bc", program], { cwd: "scripts/lib", encoding: "utf8" }).split(
        " ",
      ),
      guardedIn(release),
    );
  });

  test.serial(`the units of ${release} check the patches of docs/patches.md (slow)`, async (t) => {
    const plan = await planOf({
      ...development.options,
      release,
      security: { tls: "required" },
      physicalNetworks: [{ name: "external", tenantVlans: "200-299" }],
      services: ["barbican", "octavia"],
      octavia: { amphora: true },
      volumeBackends: [{ name: "array", driver: "cinder.volume.drivers.pure.PureISCSIDriver" }],
    });
    const checked = stepsOf(plan)
      .flatMap(({ stdin }) => [...stdin.matchAll(/ExecStartPre=\S+patched\.py \S+ ([\w -]+)/g)])
      .flatMap(([, names]) => names!.split(" "));
    t.deepEqual([...new Set(checked)].sort(), guardedIn(release));
  });
}
