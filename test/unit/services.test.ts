import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { service, servicesIn, servicesOf } from "../../components/core/catalogue";
import { scriptFile } from "../../components/core/document";
import { hostsRunning } from "../../components/core/runs-on";
import type { Port } from "../../components/core/service";
import { BUILT_IN } from "../../components/services";
import type { Cloud } from "../../components/config";
import { parsedCloud, readStackFile } from "../fixtures/config/fixtures";
import { clouds } from "./support/clouds";

// What the definitions of the services have to agree on.

const parsed: readonly Cloud[] = [
  ...clouds.map(({ stack, options }) => parsedCloud(options, stack)),
  parsedCloud({ ...clouds[0]!.options, release: "2026.1" }, "newest"),
  ...["existing-ceph", "two-ports", "two-rooms", "two-servers"].map((name) =>
    parsedCloud(readStackFile(`examples/${name}.yaml`), "site"),
  ),
  parsedCloud(
    {
      ...readStackFile("Pulumi.laptop.yaml"),
      hosts: [
        { name: "one", id: 11, roles: ["controller", "compute", "network", "storage", "volume"] },
      ],
      volumeBackends: [{ name: "lvm", driver: "cinder.volume.drivers.lvm.LVMVolumeDriver" }],
    },
    "lvm",
  ),
  parsedCloud(
    {
      ...readStackFile("Pulumi.controllers.yaml"),
      hosts: [11, 12, 13].map((id) => ({
        name: `ctl${id}`,
        id,
        roles: ["controller"],
        rebuild: 2,
      })),
      backup: { repository: "/mnt/backup", restore: { id: "a".repeat(64), rebuild: 2 } },
    },
    "restored",
  ),
];

test("each service has a check, which changes nothing and never waits", (t) => {
  for (const cloud of parsed) {
    for (const entry of servicesIn(cloud)) {
      for (const host of hostsRunning(cloud, entry)) {
        const verify = scriptFile([entry.check(cloud, host).verify!].flat().at(-1)!);
        // `status` also runs on hosts of an older version, whose library lacks it.
        t.notRegex(verify, /TIME_FACTOR(?!:-)/, entry.name);
        t.regex(verify, /^verify\(\) \{/m, entry.name);
        t.notRegex(verify, /^\s*(?:change|changed|wait_for|sleep|fail)\b/m, entry.name);
      }
    }
  }
});

test("a service that has a check of its own uses it", (t) => {
  const used = parsed.flatMap((cloud) =>
    servicesIn(cloud).flatMap((entry) =>
      hostsRunning(cloud, entry).flatMap((host) => entry.check(cloud, host).verify),
    ),
  );
  const files = fs.readdirSync("components", { encoding: "utf8", recursive: true });
  const own = files.filter((file) => path.basename(file) === "verify.sh");
  t.true(own.length > 10);
  for (const file of own)
    t.true(
      [file.split("/").slice(-2).join("/"), path.resolve("components", file)].some((name) =>
        used.includes(name),
      ),
      file,
    );
});

test("no two services of a host share a port, in any cloud", (t) => {
  const key = ({ port, protocol }: Port): string => `${port}/${protocol}`;
  for (const cloud of parsed) {
    for (const host of cloud.hosts) {
      const ports = servicesOf(cloud, host).flatMap(({ ports }) => ports.map(key));
      t.deepEqual(
        ports.filter((port, i) => ports.indexOf(port) !== i),
        [],
        host.name,
      );
    }
  }
});

test("a frontend is at a port of its service", (t) => {
  for (const { name, frontends = [], ports } of BUILT_IN.services) {
    for (const { name: frontend, behind, port, vips, check, checkPort, mode } of frontends) {
      t.true(frontend === name || frontend.startsWith(`${name}-`), frontend);
      t.true(
        ports.some((each) => each.port === port && each.protocol === "tcp"),
        frontend,
      );
      t.true(check.startsWith("/"), frontend);
      t.true(
        vips.length > 0 === (behind === undefined) && new Set(vips).size === vips.length,
        frontend,
      );
      // What does not speak HTTP is asked at another port.
      t.is(checkPort !== undefined, mode === "tcp", frontend);
    }
  }
});

test("a unit is either started, or disabled, or masked; and packages are named once", (t) => {
  for (const { name, units = [], disabled = [], masked = [], packages } of BUILT_IN.services) {
    const all = [...units, ...disabled, ...masked];
    t.is(new Set(all).size, all.length, name);
    for (const unit of all) t.regex(unit, /^[\w@.-]+\.(?:service|socket|target)$/, name);
    t.is(new Set(packages).size, packages.length, name);
  }
});

test("no service disables or masks what another one of its host starts", (t) => {
  for (const cloud of parsed) {
    for (const host of cloud.hosts) {
      const entries = servicesOf(cloud, host);
      const started = entries.flatMap(({ units = [] }) => units);
      for (const { name, disabled = [], masked = [] } of entries) {
        for (const unit of [...disabled, ...masked]) {
          t.false(started.includes(unit), `${name} on ${host.name}: ${unit}`);
        }
      }
    }
  }
});

test("a name is used once", (t) => {
  const names = BUILT_IN.services.map(({ name }) => name);
  t.is(new Set(names).size, names.length);
  const frontends = BUILT_IN.services
    .flatMap((entry) => entry.frontends ?? [])
    .map(({ name }) => name);
  t.is(new Set(frontends).size, frontends.length);
  for (const name of names) t.is(service(BUILT_IN, name).name, name);
});

test("a service is for the hosts of a role or more, and only controllers' services make an identity service", (t) => {
  for (const { name, roles, needsCompute = false } of BUILT_IN.services) {
    t.true(roles.length > 0 && new Set(roles).size === roles.length, name);
    if (!needsCompute) t.true(roles.includes("controller"), name);
    // All of a service's own words.
    const { why, whenItDies, health } = service(BUILT_IN, name);
    for (const text of [why, whenItDies, health]) t.true(text.length > 5, name);
  }
});
