import test from "ava";
import { sshConfig } from "../../components/access/credentials";
import { ConfigError, resolveSource, withFiles } from "../../components/config";
import { LIMITS } from "../../components/config/limits";
import type { Resolved } from "../../components/config/parse";
import { jsonSchema, type JsonSchema } from "../../components/config/schema";
import { respellAt } from "../../components/config/spelling";
import { readStackFile } from "../../components/config/stack-file";
import type { Path } from "../../components/config/tree";
import { keyOf } from "../../components/guards/precheck";
import { parseFacts } from "../../components/guards/precheck/facts";
import { wanted } from "../../components/guards/precheck/gather";
import { BUILT_IN } from "../../components/services";
import { type Options, optionsOf, parsedCloud, project, set } from "../fixtures/config/fixtures";
import { added, type Edit, edited, EXAMPLE, SAME, SAME_HOSTS } from "../fixtures/config/spellings";
import { development } from "./support/clouds";
import { planOf, stepsOf } from "./support/plan";
import { filesOf, labSpecs } from "./support/rendered";
import { Site, splitHosts } from "./support/site";
import { parseYaml } from "../../components/config/yaml";

// Stack files as people type them.

const names = { project, stack: "dev" };
const CLEAN = { cloud: parsedCloud(optionsOf(EXAMPLE), "dev"), warnings: [] };

function resolved({ folder }: Site): Resolved {
  return resolveSource(
    withFiles(BUILT_IN, readStackFile(BUILT_IN, folder, names)!.options, folder),
    names,
  );
}

const [STACK, HOSTS] = splitHosts(EXAMPLE);

for (const [name, edits] of Object.entries(SAME)) {
  test(`the same cloud: ${name}`, (t) => {
    t.deepEqual(resolved(new Site(t, edited(EXAMPLE, ...edits))), CLEAN);
  });
}

test("the same cloud: all of these in inventory.file", (t) => {
  const site = new Site(t, STACK);
  site.write(edited(HOSTS, ...Object.values(SAME_HOSTS).flat()), "hosts.yaml");
  t.deepEqual(resolved(site), CLEAN);
});

test("the same cloud: saved on Windows", (t) => {
  const site = new Site(t, "");
  for (const encoding of ["utf8", "utf16le"] as const) {
    site.write(Buffer.from(`\ufeff${EXAMPLE.replaceAll("\n", "\r\n")}`, encoding));
    t.deepEqual(resolved(site), CLEAN, encoding);
  }
});

test("a file that isn't UTF-8 is refused by name", (t) => {
  const certificate = "ca.pem";
  const stack = edited(STACK, ["tls/production.example.pem", certificate]);
  for (const file of ["Pulumi.dev.yaml", "Pulumi.yaml", "hosts.yaml", certificate])
    for (const encoding of ["latin1", "utf16le"] as const) {
      const site = new Site(t, stack);
      site.write(HOSTS, "hosts.yaml");
      site.write("", certificate);
      site.write(
        Buffer.from(
          `# ${encoding === "latin1" ? "größe" : "no mark"}\n${site.read(file)}`,
          encoding,
        ),
        file,
      );
      t.throws(() => resolved(site), {
        message: new RegExp(`${file}: expected text in UTF-8, got other bytes\\. Fix: .*UTF-8$`),
      });
    }
});

test("a chain of merges adds no level", (t) => {
  const chain = [...Array(60).keys()].map(
    (i) => `a${i + 1}: &a${i + 1} {<<: ${i % 2 ? `*a${i}` : `[*a${i}]`}}`,
  );
  t.like(parseYaml(["a0: &a0 {id: 1}", ...chain].join("\n"), "f").value, { a60: { id: 1 } });
});

test("an address may have its network's prefix, and no other", (t) => {
  const own: Edit = ["id: 21", "id: 21\n      addresses: {management: 10.20.0.21/24}"];
  for (const prefix of ["/24", "/255.255.255.0"]) {
    const text = edited(
      EXAMPLE,
      ["internal: 10.20.0.10", `internal: 10.20.0.10${prefix}`],
      own,
      [/public: [\d.]+/, "$&/24"],
      [/gateway: [\d.]+/, "$&/24"],
    );
    t.deepEqual(resolved(new Site(t, text)), CLEAN);
  }
  for (const [vip, message] of [
    [
      "10.20.0.10/32",
      /vips\.internal: 10.20.0.10\/32 has another prefix than the management network 10.20.0.0\/24\. Fix: write 10.20.0.10,/,
    ],
    ["10.99.0.10/24", /vips\.internal: 10.99.0.10 is not a host address of the management network/],
    ["10.20.0.10/33", /is not an IPv4 address/],
  ] as const) {
    const site = new Site(t, edited(EXAMPLE, ["internal: 10.20.0.10", `internal: ${vip}`]));
    t.is(t.throws(() => resolved(site), { instanceOf: ConfigError, message }).lines.length, 1);
  }
});

test("every option takes the other spellings of its type", (t) => {
  const visit = (schema: JsonSchema, path: Path): void => {
    const reads = (given: unknown, meant: unknown): void => {
      t.deepEqual(
        respellAt(BUILT_IN, path, given, { mistakes: [], warnings: [] }),
        meant,
        path.join(),
      );
    };
    if (schema.type === "integer" || schema.type === "number") reads("12", 12);
    if (schema.type === "boolean") reads("No", false);
    if (schema.items?.type === "string") reads("a", ["a"]);
    if (String(path.at(-1)).endsWith("MiB")) reads("1.5G", 1536);
    if (String(path.at(-1)).endsWith("Seconds")) reads("2m", 120);
    for (const value of schema.enum ?? []) reads(String(value).toUpperCase(), value);
    if (schema.items) visit(schema.items, [...path, 0]);
    for (const [name, inner] of Object.entries(schema.properties ?? {})) {
      reads({ [name]: null }, {});
      visit(inner, [...path, name]);
    }
  };
  visit(jsonSchema(BUILT_IN), []);
});

const nested = [...Array(9).keys()].map((i) => `a${i + 1}: &a${i + 1} [${`*a${i},`.repeat(9)}]`);

// prettier-ignore
const REFUSED: Readonly<Record<string, readonly [Edit, RegExp]>> = {
  "a leading zero": [["id: 21", "id: 021"], /^FILE:LINE: hosts\[8\]\.id: 021 has a leading zero.* Fix: write 21, or 17 if/],
  "a leading zero in quotes": [["id: 21", 'id: "021"'], /hosts\[8\]\.id: 021 has a leading zero/],
  "a leading zero in an address": [["10.20.9.21", "10.20.9.021"], /10.20.9.021 has a leading zero/],
  "a name that YAML reads as a number": [["rack3", "3.10"], /^FILE:LINE: .* reads 3.10 as 3.1\. Fix: write "3.10"$/],
  "a name that YAML reads as a date": [["rack3", "2025-01-02"], /^FILE:LINE: .* as a date/],
  "a dot that may separate thousands": [["id: 21", "id: 21.000"], /can mean 21 or 21000/],
  "a unit that doesn't fit": [["id: 21", "id: 21G"], /"21G" is not a number/],
  "a mistyped address": [["10.20.9.21", "10.20.9.2l"], /is not an IPv4 address/],
  "an address as a host's name": [["name: cmp1", "name: 10.20.0.21"], /it is an address/],
  "one name in two domains": [["name: cmp2", "name: cmp1.other.org"], /cmp1 is already the name of hosts\[8\]/],
  "a short MAC address": [["00:0b:01", "0b:01"], /is not a MAC address/],
  "a space from a web page": [["user: deploy", "user:\u00a0deploy"], /has a non-breaking space/],
  "a tab": [[/ +id: 21/, "\tid: 21"], /^FILE:LINE: .*Tabs.* Fix: indent with spaces$/],
  "a key twice": [["roles: [compute]", "id: 22"], /^FILE:LINE: id is already set at /],
  "an alias without an anchor": [["roles: [compute]", "<<: *compute"], /^FILE:LINE: this alias has no anchor/],
  "an alias inside of its anchor": [["[compute]", "&a [*a]"], /^FILE:LINE: this alias has no anchor/],
  "a merge of text": [["roles: [compute]", "<<: compute"], /^FILE:LINE: << can only merge maps/],
  "a second document": [[/$/, "---\na: 1\n"], /^FILE:LINE: a second YAML document/],
  "too many bytes": [[/$/, "#".repeat(LIMITS.fileBytes)], /^FILE: expected at most 1048576 bytes/],
  "too many aliases": [[/$/, `a: [&a 1, ${"*a,".repeat(LIMITS.aliases + 1)}]`], /more than 5000 aliases/],
  "nested aliases": [[/$/, `a0: &a0 1\n${nested.join("\n")}`], /expands to more than 200000 values/],
  "aliases that nest too deeply": [[/$/, `a: [&a0 1, ${[...Array(400).keys()].map((i) => `&a${i + 1} [*a${i}]`).join()}]`], /^FILE:LINE: this alias nests more than 32 levels/],
  "brackets that would overflow the stack": [["[compute]", "[".repeat(99_999) + "]".repeat(99_999)], /^FILE:LINE: more than 32 levels/],
  "too many levels": [["[compute]", "[".repeat(99) + "]".repeat(99)], /more than 32 levels/],
  "too many hosts": [[/( +)- name: cmp1/, `${"$1- {}\n".repeat(989)}$&`], /at most 1000 hosts, got 1001/],
};

for (const [name, [edit, message]] of Object.entries(REFUSED)) {
  test(`one error, in either file: ${name}`, (t) => {
    for (const [file, clean] of Object.entries({
      "Pulumi.dev.yaml": EXAMPLE,
      "hosts.yaml": HOSTS,
    })) {
      const site = new Site(t, STACK);
      const text = edited(clean, edit);
      site.write(text, file);
      const line = text.split("\n").findIndex((each, i) => each !== clean.split("\n")[i]) + 1;
      const { lines } = t.throws(() => resolved(site), { instanceOf: ConfigError });
      t.is(lines.length, 1, lines.join("\n"));
      t.regex(lines[0]!.replace(file, "FILE").replace(`:${line}:`, ":LINE:"), message);
    }
  });
}

test("other doubtful spellings are refused", (t) => {
  for (const [edit, message] of [
    [["10.20.0.0/24", "10.20.0.0/255.0.255.0"], /is not an IPv4 network/],
    [["diskGiB: 20", "diskGiB: 512M"], /0.5 is not a whole number/],
    [["testImage: true", "testImage: maybe"], /is not true or false/],
    [added("region: Paris"), /set twice, as region and as openstack-ha:region/],
    [added("openstack-ha: {region: Paris}"), /the namespace is written as a block/],
    [added("config: {nova.conf: {a: {mode: 0644}}}"), /leading zero.* write "0644"/],
  ] as const)
    t.throws(() => resolved(new Site(t, edited(EXAMPLE, edit))), { message });
});

test("text in `config` stays as it is, and a number that may be a version gets a warning", (t) => {
  const line = 'config: {nova.conf: {a: {b: yes, c: "021", d: 8G, e: 2.10, f: 1.0}}}';
  const { cloud, warnings } = resolved(new Site(t, edited(EXAMPLE, added(line))));
  t.deepEqual(cloud.config, { "nova.conf": { a: { b: "yes", c: "021", d: "8G", e: 2.1, f: 1 } } });
  t.regex(warnings.join("\n"), /^.* reads 2\.10 as 2\.1\. Fix: write "2.10" or 2.1$/);
});

test("a key without a namespace is the site's own, unless it names an option", (t) => {
  const text = edited(EXAMPLE, ["openstack-ha:region: RegionOne", "region: Paris\n  floor: 021"]);
  t.is(resolved(new Site(t, text)).cloud.region, "Paris");
  t.throws(() => resolved(new Site(t, text, project)), {
    message: /floor: there is no such option/,
  });
});

test.serial("a domain in the hosts' names changes only /etc/hosts", async (t) => {
  const optionsIn = (domain: string): Options => ({
    ...development.options,
    hosts: (development.options.hosts as { name: string }[]).map((host) => ({
      ...host,
      name: host.name + domain,
    })),
    secretVersions: { [`ssh-host-cmp1${domain}`]: 2 },
    config: { [`cmp1${domain}/nova.conf`]: { DEFAULT: { debug: true } } },
  });
  const short = await planOf(optionsIn(""));
  const full = await planOf(optionsIn(".dc.example.org"));
  const others = (plan: typeof full): unknown =>
    Object.fromEntries(
      stepsOf(plan).map(({ document }) => [
        Object.values(document.step).join(),
        { ...document, files: { ...document.files, "/etc/hosts": "" } },
      ]),
    );
  t.deepEqual(others(full), others(short));
  t.deepEqual(labSpecs(full), labSpecs(short));
  t.regex(
    filesOf(full).find(({ path }) => path === "/etc/hosts")!.content,
    /^10\.77\.0\.11 ctl1 ctl1\.dc\.example\.org$/m,
  );
});

test.serial("names reach fencing and the precheck, with warnings", async (t) => {
  const text = edited(
    EXAMPLE,
    ["name: ctl1", "name: ctl1.dc.example.org"],
    [/rack1/g, "Rack-A1"],
    ["10.20.9.11", "ctl1-ipmi.example.org, ownPassword: yes"],
    ["ssh: {hostKey", "ssh: {address: ctl1.dc.example.org, hostKey"],
  );
  const { cloud, warnings } = resolved(new Site(t, text));
  t.like(cloud.hosts[0], { name: "ctl1", failureDomain: "rack-a1" });
  t.is(warnings.length, 2);
  t.regex(warnings[0]!, /ctl1-ipmi.example.org is a name, so fencing needs DNS/);
  t.regex(warnings[1]!, /ssh\.address: .* firewall/);

  const options = optionsOf(text);
  t.is(sshConfig(cloud, "/").match(/^Host ctl1 ctl1\.dc\.example\.org\b/gm)?.length, 2);
  t.regex(wanted(cloud, cloud.hosts[1]!), /^NAMES=\('?ctl1-ipmi.example.org'?\)$/m);
  t.is(keyOf(withFiles(BUILT_IN, options))("hosts[ctl1].bmc"), "openstack-ha:hosts[0].bmc");
  t.is(parseFacts("@@ hostname\nctl1.dc.example.org\n@@ end\n", 0).hostname, "ctl1");

  set(options, "secrets", {
    "pacemaker-bmc": "that-of-all-others",
    "bmc-ctl1.dc.example.org": "that-of-ctl1-only",
  });
  const plan = JSON.stringify((await planOf(options)).resources).replace(/\\*"/g, "");
  t.true(plan.includes("name=ip value=ctl1-ipmi.example.org"));
  t.true(plan.includes("that-of-ctl1-only"));
});
