import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { PATCHED, PYTHON_PATH } from "../../components/core/document";
import { runnerScript } from "../../components/hosts/runner";
import { PATCHES } from "../../components/release/patch-table";
import { patchedPackages } from "../../components/release/patches";
import { unitOf, withAllPatches } from "../unit/support/patches";
import { planOf } from "../unit/support/plan";
import { filesOf } from "../unit/support/rendered";
import { openImage } from "./support/planned";

// Each daemon of the table of patches, started as its unit starts it. tls-errors.test.ts shows that Apache loads patches.

const DAEMONS = [...new Set(PATCHES.flatMap(({ daemons }) => daemons))].filter(
  (name) => !["apache2", "apis"].includes(name),
);
const CONFIGURATION = /^\/etc\/(cinder|glance|keystone|neutron|nova|octavia)\//;
const CALLED = "live_copies,neutron_ring,neutron_vlans,nova_events,nova_locations";
const WRITE = `import json, pathlib, sys
for name, text in json.load(sys.stdin):
    pathlib.Path(name).parent.mkdir(parents=True, exist_ok=True)
    pathlib.Path(name).write_text(text)`;

const support = (name: string) => fs.readFileSync(path.join(__dirname, "support", name), "utf8");

for (const release of RELEASES)
  test.serial(`${release}: each daemon starts with its patches`, async (t) => {
    const files = filesOf(await planOf(withAllPatches(release)));
    const image = await openImage();
    t.teardown(() => {
      image.close();
    });
    image.must("sh -s", runnerScript());
    if (release === DEBIANS_RELEASE) {
      image.install(["python3-octavia"]);
      const sources = PATCHES.flatMap(({ expects }) => Object.keys(expects));
      const owners = image.must(
        `dpkg -S ${sources.map((each) => `/usr/lib/python3/dist-packages/${each}`).join(" ")} | cut -d: -f1`,
      );
      t.deepEqual([...new Set(owners.trim().split("\n"))].sort(), patchedPackages());
    }
    image.must(
      `${PATCHED} ${release === DEBIANS_RELEASE ? "/usr/lib/python3/dist" : "/opt/openstack/*/lib/*/site"}-packages`,
    );

    const called = `PYTHONPATH=${PYTHON_PATH} OPENSTACK_HA_PATCHES=${CALLED}`;
    const python = `${release === DEBIANS_RELEASE ? "/usr" : "/opt/openstack/*"}/bin/python3`;
    const calls = (name: string): unknown =>
      JSON.parse(
        image.must(`${called} ${python} -W ignore -`, support(name)).trim().split("\n").at(-1)!,
      );
    t.deepEqual(calls("nova_calls.py"), {
      event_is_elevated: true,
      location: "refused",
      pause: 0.02,
      starts_beside_a_copy: false,
    });
    t.deepEqual(calls("neutron_calls.py"), { reads_ring: [false, true], vlan_from: "tenants" });

    const probe = support("loaded.py");
    image.must(`cd ${PYTHON_PATH}; cat >loaded.py; echo 'import loaded' >>sitecustomize.py`, probe);
    image.must("sysctl -q net.ipv4.ip_nonlocal_bind=1");
    // A script writes that file.
    image.must("mkdir -p /etc/octavia /var/log/octavia; touch /etc/octavia/amphora-ids.conf");

    for (const daemon of DAEMONS) {
      const { content: unit, host } = unitOf(files, daemon);
      const configuration = files
        .filter((file) => file.host === host && CONFIGURATION.test(file.path))
        .map((file) => [file.path, file.content.replace(/\$\{secret:[\w-]+\}/g, "s".repeat(32))]);
      image.must(`python3 -c '${WRITE}'`, JSON.stringify(configuration));
      for (const [, check] of unit.matchAll(/^ExecStartPre=(\S+patched\.py .*)/gm))
        image.must(check!);

      const command = /^ExecStart=(.+)/m.exec(unit)![1]!;
      const variables = [...unit.matchAll(/^Environment=(.*)/gm)]
        .map(([, each]) => `'${each!}'`)
        // As if systemd had not read the new unit yet.
        .filter(
          (each) => !(/^(neutron|nova)-api$/.test(daemon) && each.includes("OPENSTACK_HA_PATCHES")),
        );
      const { output } = image.run(`rm -f /tmp/loaded /var/log/*/${daemon}.log
env ${variables.join(" ")} setsid --wait timeout -s KILL 100 ${command}; cat /var/log/*/${daemon}.log`);
      t.notRegex(output, /not greened|prior to eventlet/, daemon);

      const loaded = image.run("cat /tmp/loaded").output.trim().split(" ");
      const expected = PATCHES.filter(
        ({ alsoIn, daemons, onlyDebian, ownFile }) =>
          (daemons.includes(daemon) ||
            alsoIn === "all daemons" ||
            (daemons.includes("apis") && command.includes("uwsgi"))) &&
          (release === DEBIANS_RELEASE || !onlyDebian) &&
          !ownFile,
      ).map(({ name }) => name.replace("-", "_"));
      t.deepEqual(
        expected.filter((name) => !loaded.includes(name)),
        [],
        `${daemon}: ${output}`,
      );
    }
  });
