import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import ts from "typescript";
import type { Role } from "../../components/config";
import type { ServiceOptions } from "../../components/config/service-options";
import { stagesOf } from "../../components/engine/contents";
import { leastMemoryMiB } from "../../components/hosts/memory";
import { BUILT_IN } from "../../components/services";
import { type Options, parsedCloud } from "../fixtures/config/fixtures";
import { alone, development } from "./support/clouds";

// A service's folder says everything about it.

const COMPONENTS = path.join(__dirname, "../../components");

/** Each file as it runs: without comments, types and their imports. */
const CODE = new Map(
  fs
    .readdirSync(COMPONENTS, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".ts"))
    .map((file) => [
      file,
      ts.transpile(fs.readFileSync(path.join(COMPONENTS, file), "utf8"), {
        removeComments: true,
        target: ts.ScriptTarget.ESNext,
      }),
    ]),
);

function importsOf(file: string): string[] {
  return ts
    .preProcessFile(CODE.get(file)!)
    .importedFiles.filter(({ fileName }) => fileName.startsWith("."))
    .map(({ fileName }) => path.join(path.dirname(file), fileName))
    .flatMap((name) =>
      [`${name}.ts`, path.join(name, "index.ts")].filter((each) => CODE.has(each)),
    );
}

test("no files import each other at run time", (t) => {
  const done = new Set<string>();
  const visit = (file: string, chain: readonly string[]): void => {
    t.false(chain.includes(file), [...chain, file].join(" → "));
    if (done.has(file)) return;
    done.add(file);
    for (const each of importsOf(file)) visit(each, [...chain, file]);
  };
  for (const file of CODE.keys()) visit(file, []);
  t.true(importsOf("services.ts").includes("hosts/watchdog/watchdog.ts"));
});

test("each options.ts is in the catalogue, and imports only what options are made of", (t) => {
  const files = BUILT_IN.services
    .map(({ layer, name }) => `${layer}/${name}/options.ts`)
    .filter((file) => CODE.has(file));
  t.deepEqual(
    Object.keys(BUILT_IN.options),
    files.map((file) => file.split("/")[1]),
  );
  t.deepEqual([...new Set(files.flatMap(importsOf))].sort(), [
    "config/primitives.ts",
    "config/service-options.ts",
  ]);
});

test("a block or secret has one owner, and a service with a database counts its connections", (t) => {
  const all = Object.entries<ServiceOptions>(BUILT_IN.options);
  for (const part of ["blocks", "secrets"] as const) {
    const names = all.flatMap(([, each]) => Object.keys(each[part] ?? {}));
    t.deepEqual(names, [...new Set(names)]);
  }
  for (const [name, { connections, secrets = {} }] of all)
    t.is(connections !== undefined, `${name}-db` in secrets, name);
});

test("no file of the engine names a service", (t) => {
  const names = new RegExp(
    `["\`](?:${BUILT_IN.services.map(({ name }) => name).join("|")})["\`.]`,
    "g",
  );
  const found = [...CODE]
    .filter(([file]) => file.startsWith("engine/"))
    .flatMap(([file, code]) => (code.match(names) ?? []).map((name) => `${file}: ${name}`));
  // That is also a stage, and a purpose.
  t.deepEqual(new Set(found), new Set(['engine/moves.ts: "backup"']));
});

test("what a service waits for is in the catalogue", (t) => {
  const steps = BUILT_IN.services.flatMap((entry) =>
    stagesOf(entry).map((stage) => `${entry.name}.${stage}`),
  );
  for (const { name, needs = [], stages } of BUILT_IN.services) {
    for (const each of needs) t.true(steps.includes(`${each}.install`), `${name} needs ${each}`);
    for (const { after = [], afterAll = [], reads = [] } of Object.values(stages))
      for (const each of [...after, ...afterAll, ...reads])
        t.true(steps.includes(each), `${name} waits for ${each}`);
  }
});

test("Barbican and the amphorae are built from what sites get", (t) => {
  t.deepEqual(importsOf("openstack/octavia/amphora/amphora.ts"), [
    "openstack/toolkit.ts",
    "openstack/octavia/amphora/image.ts",
    "openstack/octavia/amphora/settings.ts",
  ]);
  t.deepEqual(importsOf("openstack/barbican/barbican.ts"), [
    "openstack/toolkit.ts",
    "openstack/barbican/tempest.ts",
  ]);
  t.regex(CODE.get("extend.ts")!, /export \* from "\.\/openstack\/toolkit"/);
});

test("only url.ts writes a scheme", (t) => {
  const writers = [...CODE].filter(([, code]) =>
    /:\/\/|\burl\(\s*"http/.test(code.replace(/xmlns="\S+"/, "")),
  );
  // The schemas have examples of what an operator writes.
  t.deepEqual(writers.map(([file]) => file).sort(), [
    "config/install.ts",
    "config/primitives.ts",
    "config/schema.ts",
    "core/url.ts",
  ]);
});

test("the services' memory adds up to what was measured for each role, and optional ones count", (t) => {
  const least = (options: Options, role: Role): number =>
    leastMemoryMiB(parsedCloud(options, "dev"), { roles: [role] });
  const roles = ["controller", "compute", "network", "storage"] as const;
  t.deepEqual(
    roles.map((role) => least(development.options, role)),
    [2980, 1200, 400, 1000],
  );
  t.is(least(alone.options, "controller"), 1430);
  t.is(least({ ...development.options, services: ["heat"] }, "controller"), 3380);
});

test("optional services count for the database's connections", (t) => {
  for (const [services, each] of [
    [[], 131],
    [["barbican"], 139],
    [["heat"], 144],
  ] as const) {
    const options = { ...development.options, services, galera: { maxConnections: 50 } };
    t.throws(() => parsedCloud(options, "dev"), {
      message: new RegExp(`up to ${each} connections`),
    });
  }
});
