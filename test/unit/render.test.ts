import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import test from "ava";
import { LAB_DEFAULTS } from "../../components/config/lab-defaults";
import { jsonSchema, type JsonSchema } from "../../components/config/schema";
import { findSecret } from "../../components/config/secret-names";
import { requiresTls } from "../../components/core/tls-stages";
import { BUILT_IN } from "../../components/services";
import { ini, lines, uuidFor } from "../../components/util/render";
import { sortedJson } from "../../components/core/document";
import { type Options } from "../fixtures/config/fixtures";
import { clouds, development, five } from "./support/clouds";
import { cloudOf, planExamples, plans, sectionsOf, texts } from "./support/examples";
import { stepsOf } from "./support/plan";
import { filesOf, filesOn, hostsOf } from "./support/rendered";
import { snapshotsOf } from "./support/snapshot-texts";
import { matchFolder } from "./support/snapshots";

// Every text that the program writes for a host, in one file for each service and cloud under snapshots/. The daemons' own
// checkers are asked about the same texts in checkers.test.ts.

test.before(planExamples);

for (const { name } of clouds) {
  test(`${name}: every rendered text is as reviewed`, (t) => {
    const plan = plans.get(name)!;
    matchFolder(t, name, snapshotsOf(plan));
  });

  test(`${name}: files end with a newline, and have no trailing space and no undefined value`, (t) => {
    for (const { path: file, host, content } of filesOf(plans.get(name)!)) {
      // A key file is its secret and nothing else.
      if (/^(\$\{secret:[a-z0-9-]+\})+$/.test(content)) continue;
      t.true(content.endsWith("\n"), `${host}:${file}`);
      t.false(/[ \t]$/m.test(content), `${host}:${file} has a trailing space`);
      t.notRegex(content, /undefined|\bNaN\b|\[object /, `${host}:${file}`);
    }
  });

  test(`${name}: no file that names a secret can be read by everyone`, (t) => {
    const on = hostsOf(plans.get(name)!);
    for (const { path: file, host, content, mode = "0644" } of filesOf(plans.get(name)!)) {
      const kinds = [...content.matchAll(/\$\{secret:(?!tls-authority-)([^}]*)\}/g)].map(
        ([, secret]) => findSecret(BUILT_IN, secret!, new Set(on))?.kind,
      );
      t.false(kinds.includes(undefined), `${host}:${file}`);
      // What hosts know each other by travels with secrets, and is none.
      if (kinds.some((kind) => kind !== "ssh-public")) {
        t.is(Number.parseInt(mode, 8) & 0o007, 0, `${host}:${file} has mode ${mode}`);
      }
    }
  });
}

/** One cloud can't have them all. examples/ has them, and layouts.test.ts checks their files. second-site.test.ts has the second site. */
const OF_LAYOUTS =
  /^(?:networks\.(?:api|migration|replication|\w+\.routes)|ldap|openid|glance|ceph\.(?:enabled|external|deviceClass|tiers)|nova\.disks|neutron\.distributed|physicalNetworks|providerNetworks|secondSite|volumeBackends|volumeBackups)/;

test("the cloud of five sets every option there is, and none to its default", (t) => {
  const same: string[] = [];
  visit(jsonSchema(BUILT_IN), five.options, "", same);
  // The rest is about what a stack is, or is secret; another backend's options are not the lab's.
  t.deepEqual(
    same.filter((option) => !/^(?:inventory|libvirt)\./.test(option) && !OF_LAYOUTS.test(option)),
    [
      // release.test.ts has these.
      "finalRelease",
      "backend",
      "safeDefaults",
      "consent",
      "acceptedRisks",
      "highAvailability",
      "tls.acme.directory",
      "tls.acme.dns",
      "tls.acme.variables",
      "lab.serverTimers",
      "fencing.method",
      "ceph.encrypt",
      "instanceHa.enabled",
      // These exclude what it sets.
      "logs.tls",
      "updates.lock",
      "updates.patches",
      "backup.accessKey",
      "backup.authority",
      "backup.restore.id",
      "backup.restore.rebuild",
      "serverBackups.accessKey",
      "serverBackups.authority",
      "audit.enabled",
      "monitoring.prometheus",
      // Its other values are steps of a move, which security.test.ts has.
      "security.tls",
      "security.authority",
      "security.rotation",
      // extensions.test.ts has these.
      "extensions",
      "site",
      "seed",
      "nextSeed",
      "sshPrivateKey",
      "tlsPrivateKey",
      "secrets",
    ],
  );
});

/** Collects the options that are missing, or as they are by default. */
function visit(schema: JsonSchema, value: unknown, at: string, same: string[]): void {
  if (schema.properties && at !== "hosts") {
    for (const [name, inner] of Object.entries(schema.properties)) {
      visit(
        inner,
        (value as Options | undefined)?.[name],
        at === "" ? name : `${at}.${name}`,
        same,
      );
    }
    return;
  }
  // Not every network has a router.
  if (/^networks\.(tunnel|storage)\.gateway$/.test(at)) return;
  if (value === undefined || isDeepStrictEqual(value, LAB_DEFAULTS[at] ?? schema.default)) {
    same.push(at);
  }
}

// ---- The formats that every service shares ------------------------------------------------------------------

test("sortedJson: equal values are equal texts, however they were put together", (t) => {
  t.is(
    sortedJson({ b: [{ d: 1, c: 2 }, "z", "a"], a: { y: true, x: undefined } }),
    sortedJson({ a: { y: true }, b: [{ c: 2, d: 1 }, "z", "a"] }),
  );
  t.is(
    sortedJson({ b: 1, a: { d: 1, c: 2 } }),
    '{\n "a": {\n  "c": 2,\n  "d": 1\n },\n "b": 1\n}\n',
  );
});

// ---- What has to be so in the files, whatever else is in them ---------------------------------------------------

test("no password stands in a file: where one belongs, its name does", (t) => {
  let seen = 0;
  for (const { path: file, host, content } of texts(/./)) {
    const values = [
      ...content.matchAll(
        /^\s*(?:"PASSWORD":|(?:password|default_pass|key|SECRET_KEY|metadata_proxy_shared_secret)\s*=)\s*(.*)$/gm,
      ),
      ...content.matchAll(/:\/\/[^:@/\s]+:([^@\s]+)@/g),
      ...content.matchAll(/,openstack:([^@\s]+)@/g),
    ].map(([, value]) => value!.replace(/^"|"?,?$/g, ""));
    seen += values.length;
    for (const value of values) t.regex(value, /^\$\{secret:[a-z0-9-]+\}$/, `${host}:${file}`);
  }
  t.true(seen > 100, `${seen} passwords`);
});

test("each process on the bus has a name of its own on its host", (t) => {
  const names = texts(/^\/etc\/systemd\/system\//).flatMap(({ cloud, host, content }) =>
    [...content.matchAll(/RABBIT__PROCESSNAME=(\S+)/g)].map(
      ([, name]) => `${name!} on ${host} of ${cloud.stack}`,
    ),
  );
  t.true(names.length > 100);
  t.is(new Set(names).size, names.length);
});

test("a compute host knows no database", (t) => {
  const files = texts(/./).filter(({ cloud, host }) =>
    cloud.hosts.some(({ name, roles }) => name === host && !roles.includes("controller")),
  );
  t.true(files.length > 20);
  for (const { host, path: file, content } of files) {
    t.notRegex(content, /mysql|-db\}|^\[(?:api_)?database\]/m, `${host}:${file}`);
  }
});

test("a service's own check asks what HAProxy asks", (t) => {
  for (const { name } of [development, five]) {
    for (const { document } of stepsOf(plans.get(name)!)) {
      const { service, stage, host } = document.step;
      // Keystone, the database and Prometheus are asked for more.
      if (stage !== "start" || ["keystone", "mariadb", "prometheus"].includes(service)) continue;
      const { url, urls } = (document.params ?? {}) as { url?: string; urls?: string[] };
      const { frontends = [] } = BUILT_IN.services.find((entry) => entry.name === service)!;
      const cloud = cloudOf(clouds.find((each) => each.name === name)!);
      const { management } = cloud.hosts.find((each) => each.name === host)!.addresses;
      if (frontends.length === 0) continue;
      t.deepEqual(
        urls ?? [url],
        frontends.map(
          ({ port, check }) =>
            `http://${requiresTls(cloud) ? "127.0.0.1" : management}:${port}${check}`,
        ),
        `${service} on ${host}`,
      );
    }
  }
});

test("a unit is started again for each file that its configure step writes", (t) => {
  const shared: Record<string, RegExp> = {
    amphora: /^\/etc\/octavia\//,
    "cinder-backup": /^\/etc\/cinder\/cinder\.conf$/,
    "manila-share": /^\/etc\/manila\/manila\.conf$/,
  };
  for (const { name } of clouds) {
    const steps = stepsOf(plans.get(name)!);
    for (const { document } of steps) {
      const { service, stage, host } = document.step;
      const { files } = (document.params ?? {}) as { files?: string[] };
      // An HAProxy reloads, and never restarts.
      if (stage !== "start" || files === undefined || service.endsWith("proxy")) continue;
      const configure = steps.find(
        ({ document: { step } }) =>
          step.service === service && step.stage === "configure" && step.host === host,
      ) ?? { document };
      t.deepEqual(
        // Horizon restarts for the panels of other services too.
        files
          .filter((file) => !file.includes("/local/enabled/"))
          .filter((file) => !shared[service]?.test(file) && !file.startsWith("/etc/ssl/"))
          .sort(),
        Object.keys(configure.document.files ?? {})
          // Keystone reads its keys as it goes, ssh the keys of other hosts, instance-ha its hosts, and libvirt-guests its files when the
          // host shuts down. RabbitMQ's rejoin script is read each time it runs.
          .filter(
            (file) =>
              !/\/credential-keys\/|\/ssh_known_hosts$|\/instance-ha\.json$|\/libvirt-guests|-rejoin\.sh$/.test(
                file,
              ),
          )
          // Each fencing or backup starts these.
          .filter((file) => !/\/(after-fencing|hold)[./]|@\.service$/.test(file))
          // Each new QEMU reads it.
          .filter((file) => file !== "/etc/gnutls/config")
          // Certificates and limits are loaded without a restart.
          .filter(
            (file) =>
              !/^\/etc\/(ssl|pki)\/|\/between-nodes|-tls\.yml$|-connections\.conf$/.test(file),
          )
          // Each run of a job or command reads its files, as each visit does those of the overview.
          .filter(
            (file) =>
              !/\/local\/bin\/|\/sbin\/openstack-ha-audit$|\/jobs\/|\/openstack-job-|\/token.keys|\/overview\/|\/amtool/.test(
                file,
              ),
          )
          // The watch over the links has its own list. nova-compute reads the disks for each resize, and the step itself loads the flows.
          .filter(
            (file) =>
              !/-uplink\.service$|\/ovn-chassis\/|\/disks-by-host|\/host-senders$|\/ovs-vswitchd/.test(
                file,
              ),
          )
          .sort(),
        `${service} on ${host}`,
      );
    }
  }
});

// In [Service] systemd has no such key, and ignores it.
test("a daemon that ends because something it needs is not there is tried again as often as it takes", (t) => {
  // Not HAProxy: if it doesn't start, Pacemaker has to know.
  const units =
    /(?<!haproxy)\.service\.d\/openstack-ha\.conf$|^\/etc\/systemd\/system\/[\w-]+\.service$/;
  const restarted = texts(units).filter(
    ({ content }) => sectionsOf(content).get("Service")?.get("Restart")?.[0] === "always",
  );
  t.true(restarted.length > 60);
  for (const { path: file, host, content } of restarted) {
    const limit = sectionsOf(content).get("Unit")?.get("StartLimitIntervalSec");
    t.deepEqual(limit, ["0"], `${host}:${file}`);
  }
});

for (const { name } of clouds) {
  test(`${name}: each file is written by one step a host`, (t) => {
    for (const host of hostsOf(plans.get(name)!)) {
      const files = filesOf(plans.get(name)!).filter((file) => file.host === host);
      t.is(new Set(files.map((file) => file.path)).size, files.length, host);
      t.is(filesOn(plans.get(name)!, host).size, files.length);
    }
  });
}

test("ini: sections in the order given, options sorted", (t) => {
  t.is(
    ini({ zeta: { b: 2, a: "text", c: true }, alpha: {} }),
    "# Written by openstack-ha: a change made here is lost at the next `pulumi up`.\n\n" +
      "[zeta]\na = text\nb = 2\nc = true\n\n[alpha]\n",
  );
});

test("lines: a heading, then the lines", (t) => {
  t.deepEqual(lines("a", "", "b").split("\n").slice(1), ["a", "", "b", ""]);
});

test("uuidFor: an identifier that a cloud keeps, and shares with no other and with nothing else", (t) => {
  const dev = { stack: "dev" };
  // The store knows itself by it: another value here is a store that its monitors do not take part in.
  t.is(uuidFor(dev, "ceph"), "18acaaf0-a184-853d-874b-4db4c2c801f1");
  t.is(uuidFor(dev, "ceph"), uuidFor({ stack: "dev" }, "ceph"));
  const all = [dev, { stack: "other" }].flatMap((cloud) =>
    ["ceph", "ceph-cinder", "osd-ctl1", "osd-ctl2"].map((what) => uuidFor(cloud, what)),
  );
  t.is(new Set(all).size, all.length);
  // Version 8 and variant 10 of RFC 9562.
  for (const uuid of all)
    t.regex(uuid, /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-8[0-9a-f]{3}-[0-9a-f]{12}$/);
});

test("a section of a unit has only what systemd reads there", (t) => {
  for (const { path: file, host, content } of texts(/^\/etc\/systemd\/system\//)) {
    const sections = sectionsOf(content);
    t.deepEqual(
      [...sections.keys()].filter(
        (name) => !["Unit", "Service", "Socket", "Timer", "Install"].includes(name),
      ),
      [],
      `${host}:${file}`,
    );
    for (const name of [
      "ExecStart",
      "ExecReload",
      "Environment",
      "Restart",
      "RestartSec",
      "User",
    ]) {
      t.false(sections.get("Unit")?.has(name) ?? false, `${host}:${file} ${name}`);
    }
    // An empty ExecStart= clears the one of Debian's unit first.
    const starts = sections.get("Service")?.get("ExecStart") ?? [];
    if (file.includes(".service.d/") && starts.length > 0) {
      t.is(starts.length, 2, `${host}:${file}`);
      t.is(starts[0], "", `${host}:${file}`);
    }
  }
});

test("uWSGI's file has the name of its unit, by which a restart finds it", (t) => {
  const commands = texts(/\.service\.d\/openstack-ha\.conf$/)
    .map(({ content, path: file }) => [file, /--ini (\S+)/.exec(content)?.[1]])
    .filter(([, ini]) => ini !== undefined);
  t.true(commands.length > 0);
  for (const [file, ini] of commands) {
    const unit = path.basename(path.dirname(file!), ".service.d");
    t.true(ini!.endsWith(`/${unit}-uwsgi.ini`), file);
  }
});
