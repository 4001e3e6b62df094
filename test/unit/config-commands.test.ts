import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import test from "ava";
import { parse } from "yaml";
import { withContent } from "../../cli/project/yaml-edit";
import { configurationOf } from "../../components/config";
import { type Path, withValue } from "../../components/config/tree";
import { parseYaml } from "../../components/config/yaml";
import { optionsOf, parsedCloud } from "../fixtures/config/fixtures";
import { added, edited, EXAMPLE, SAME } from "../fixtures/config/spellings";
import { Site, splitHosts } from "./support/site";

// ./cloud config on a machine that has only Node.js.

const BMC_PASSWORD = added("secrets: {pacemaker-bmc: {secure: v1:abc}}");

test.serial("check prints the configuration and its warnings, and no secret", async (t) => {
  const text = edited(
    EXAMPLE,
    added("secretVersions: {ceph-mon: 2}"),
    added("seed: {secure: v1:abc}"),
    BMC_PASSWORD,
  );
  // A file with a seed and without a release is of an older cloud.
  const options = {
    ...optionsOf(EXAMPLE),
    release: "2025.1",
    capacity: { spareHosts: 0 },
    secretVersions: { "ceph-mon": 2 },
  };
  const configuration = configurationOf(parsedCloud(options, "dev"));
  const site = new Site(t, text);
  const { status, stdout, stderr } = await site.config("check");
  t.is(status, 0, stderr);
  t.deepEqual(parse(stdout), configuration);
  t.regex(stderr, /^warning: openstack-ha:secretVersions\.ceph-mon: .*\n$/);
  const warnings = [stderr.slice("warning: ".length, -1)];
  t.deepEqual(JSON.parse((await site.config("check --json")).stdout), {
    errors: [],
    warnings,
    configuration,
  });
});

// prettier-ignore
for (const [name, text, message] of [
  ["an empty file", "", /^Pulumi\.dev\.yaml: the file is empty\. Fix: /],
  ["an option outside of config", `\nopenstack-ha:neutron: {}\n${EXAMPLE}`, /^Pulumi\.dev\.yaml:2: openstack-ha:neutron: .* Fix: indent it/],
  ["an encrypted option", edited(EXAMPLE, ["RegionOne", "{secure: v1:abc}"]), /region: is encrypted/],
  ["a missing secret", EXAMPLE, /secrets\.pacemaker-bmc: is missing/],
  ["a broken mandatory rule", edited(EXAMPLE.replace(/.*:tls:.*\n/, ""), BMC_PASSWORD), /^tls\.certificate: expected a certificate/],
  ["a misspelt file", edited(EXAMPLE, added("config: {nova.cnf: {a: {b: 1}}}")), /did you mean nova\.conf/],
  ["more than Pulumi can pass", edited(EXAMPLE, added(`own: ${"x".repeat(2 ** 17)}`)), /move the hosts to inventory\.file/],
] as const) {
  test.serial(`check finds ${name}`, async (t) => {
    const { status, stdout } = await new Site(t, text).config("check --json");
    t.is(status, 1);
    t.regex((JSON.parse(stdout) as { errors: string[] }).errors.join("\n"), message);
  });
}

for (const [words, message] of [
  ["set haproxy.fal 3", /haproxy\.fal: there is no such option\. Fix: did you mean fall\?/],
  ["set haproxy.fall 30", /30 is too large/],
  ["set hosts[8].id 021", /leading zero/],
  ["set hosts[20].id 99", /expected an index up to 12/],
  ["set secretVersions.nova-bd 2", /did you mean nova-db/],
  ["set region Paris --secret", /leave out --secret/],
  ["unset haproxy.fal", /did you mean fall/],
  ["unset vips.public", /vips\.public: is missing/],
  ["unset seed", /are derived from it/],
] as const) {
  test.serial(`${words} is refused, and writes nothing`, async (t) => {
    const site = new Site(t, EXAMPLE);
    const { status, stderr } = await site.config(words);
    t.is(status, 2);
    t.regex(stderr, message);
    t.is(site.read(), EXAMPLE);
  });
}

test.serial("set and unset change one option, and no other line", async (t) => {
  const text = edited(EXAMPLE, ...Object.values(SAME).flat());
  const site = new Site(t, text);
  t.like(await site.config("set nova.cpuAllocationRatio", "1.5\n"), { status: 0, stderr: "" });
  t.is(site.read(), `${text}  openstack-ha:nova:\n    cpuAllocationRatio: 1.5\n`);
  await site.config("unset nova.cpuAllocationRatio");
  await site.config("set openstack-ha:vips.internal 10.20.0.9");
  t.is(site.read(), edited(text, ["internal: 10.20.0.10", "internal: 10.20.0.9"]));
});

test.serial("commands that write at once lose nothing, also after one was killed", async (t) => {
  const site = new Site(t, EXAMPLE);
  const before = fs.readdirSync(site.folder);
  const ended = spawnSync(process.execPath, ["--version"]).pid;
  const lock = path.join(site.folder, ".openstack-ha.lock");
  const changes = ["haproxy.fall 3", "keystone.processes 6", "region Paris", "corosync.token 9000"];
  // All of them have read the file when the lock's owner turns out to be dead.
  fs.symlinkSync(`${process.pid}@${os.hostname()}`, lock);
  const running = Promise.all(changes.map((each) => site.config(`set ${each}`)));
  await site.config("check");
  t.is(site.read(), EXAMPLE);
  fs.symlinkSync(`${ended}@${os.hostname()}`, `${lock}.dead`);
  fs.renameSync(`${lock}.dead`, lock);
  for (const outcome of await running) t.is(outcome.status, 0, outcome.stderr);
  t.like(optionsOf(site.read()), {
    haproxy: { fall: 3 },
    keystone: { processes: 6 },
    region: "Paris",
    corosync: { token: 9000 },
  });
  t.deepEqual(fs.readdirSync(site.folder), before);
});

test.serial("set leaves a file that isn't UTF-8 as it is", async (t) => {
  const site = new Site(t, "");
  const bytes = Buffer.from(`# größe\n${EXAMPLE}`, "latin1");
  site.write(bytes);
  const { status, stderr } = await site.config("set haproxy.fall 3");
  t.is(status, 2);
  t.regex(stderr, /Pulumi\.dev\.yaml: expected text in UTF-8/);
  t.deepEqual(fs.readFileSync(path.join(site.folder, "Pulumi.dev.yaml")), bytes);
});

test.serial("a full standard output is one error, and a closed one is none", async (t) => {
  const site = new Site(t, edited(EXAMPLE, BMC_PASSWORD));
  const cli = [
    process.execPath,
    path.join(__dirname, "../../cli/openstack-ha.js"),
    "config",
    "check",
    "--json",
  ];
  t.like(await site.run("/bin/sh", ["-c", '"$@" >/dev/full', "sh", ...cli]), {
    status: 2,
    stderr:
      "error: cannot write to standard output (ENOSPC: no space left on device). Fix: make room there, or send it elsewhere\n",
  });
  for (const closed of ['"$@" >&-', 'set -o pipefail; "$@" | :'])
    t.like(await site.run("/bin/bash", ["--norc", "-c", closed, "sh", ...cli]), {
      status: 0,
      stderr: "",
    });
});

test.serial("set corrects one mistake in inventory.file, and names the next", async (t) => {
  const [stack, hosts] = splitHosts(edited(EXAMPLE, ["id: 21", "id: 021"], ["id: 22", "id: 022"]));
  const site = new Site(t, stack);
  site.write(hosts, "hosts.yaml");
  const { status, stderr } = await site.config("set hosts[8].id 21");
  t.is(status, 0);
  t.regex(stderr, /^warning: still to correct: hosts\.yaml:\d+: hosts\[9\]\.id: 022 .*\n$/);
  t.deepEqual([site.read(), site.read("hosts.yaml")], [stack, hosts.replace("id: 021", "id: 21")]);
});

test.serial("options that need each other can be set one after the other", async (t) => {
  const site = new Site(t, edited(EXAMPLE, [/ {2}openstack-ha:tls.*\n/, ""]));
  const { status, stderr } = await site.config("set tls.certificate tls/production.example.pem");
  t.is(status, 0);
  t.regex(stderr, /still to correct: openstack-ha:tls\.authority/);
});

// prettier-ignore
const EDITS: Record<string, [before: string, path: Path, value: unknown, after: string]> = {
  "comments stay": ["# a\nb: 1 # c\n\nd:   021    # e\n", ["b"], 2, "# a\nb: 2 # c\n\nd:   021    # e\n"],
  "the file's style stays": ["a:\r\n- { b: 1 }\r\n", ["a", 0, "c"], 2, "a:\r\n- { b: 1, c: 2 }\r\n"],
  "an empty file": ["", ["a", "b"], 1, "a:\n  b: 1\n"],
  "text that Pulumi would read as a number": ["a: 1\n", ["a"], "1_0", 'a: "1_0"\n'],
  "an item goes with its comment": ["- a # 1\n- b # 2\n- c # 3\n", [1], undefined, "- a # 1\n- c # 3\n"],
  "a merged value is overridden": ["- &a {b: 1}\n- {<<: *a}\n", [1, "b"], 2, "- &a {b: 1}\n- {<<: *a, b: 2}\n"],
  "a drained host doesn't drain those that merge it": ["- &a {b: 1}\n- {<<: *a}\n", [0, "state"], "drained", "- &a {b: 1, state: drained}\n- {b: 1}\n"],
  "an alias keeps its value": ["a: &x 1\nb: *x\n", ["a"], 2, "a: 2\nb: 1\n"],
  "a host with an anchor is removed": ["- &a {b: 1}\n- {<<: *a, c: 2}\n", [0], undefined, "- {c: 2, b: 1}\n"],
};

for (const [name, [before, path, value, after]] of Object.entries(EDITS)) {
  test(`editing YAML: ${name}`, (t) => {
    t.is(withContent(before, "a", withValue(parseYaml(before, "a").value, path, value)), after);
  });
}

test.serial("check fails while a mark of init is open", async (t) => {
  const marked = edited(
    EXAMPLE,
    BMC_PASSWORD,
    ["  openstack-ha:vips:", "  # CHECK: are they free?\n  openstack-ha:vips:"],
    ["      bmc: {address: 10.20.9.11}", "      # FILL IN: its BMC\n      bmc:"],
    [
      "      bmc: {address: 10.20.9.12}",
      "      # FILL IN: its BMC\n      bmc: {address: 10.20.9.12}",
    ],
  );
  const site = new Site(t, marked);
  const { status, stderr } = await site.config("check");
  t.is(status, 1);
  t.regex(
    stderr,
    /2 errors:\n\S+:\d+: vips: CHECK: are they free\. Fix: .*\n\S+:\d+: hosts\[0\]\.bmc: FILL IN: its BMC\. Fix: set it\n$/,
  );
  site.write(marked.replace(/.*CHECK.*\n/, ""));
  t.is((await site.config("set hosts[0].bmc.address 10.20.9.11")).status, 0);
  t.like(await site.config("check"), { status: 0, stderr: "" });
});

test("an edit leaves the marks and examples of other empty options in place", (t) => {
  const host = (bmc: string): string =>
    `  - ssh:\n      # FILL IN: its key\n      hostKey:\n    # FILL IN: its BMC\n    bmc:${bmc}\n`;
  const example = "\n      # {address: 10.20.9.11}";
  const file = (bmc: string): string =>
    `hosts:\n${host(bmc)}${host(example)}# CHECK: is it?\nregion: north\n`;
  const content = withValue(parseYaml(file(example), "").value, ["hosts", 0, "bmc"], {
    address: "a",
  });
  t.is(withContent(file(example), "", content), file("\n      address: a"));
});
