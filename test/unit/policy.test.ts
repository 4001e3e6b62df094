import { readFileSync } from "node:fs";
import * as path from "node:path";
import { mock } from "node:test";
import test from "ava";
import type { Judged } from "../../components/core/rule";
import { findings, RULES, rulesOf, violations } from "../../components/guards/rules";
import { PUBLIC_CERTIFICATE, STACKS_CERTIFICATE } from "../../components/ha/haproxy/tls";
import { tlsKey } from "../../components/secrets";
import { issued } from "../../components/secrets/x509";
import { openssl } from "../../cli/commands/certificate";
import { parsedCloud, readStackFile, type Options, SEED } from "../fixtures/config/fixtures";
import { alone, development, five } from "./support/clouds";
import { planOf, stepsOf } from "./support/plan";
import { hasOwnPassphrase } from "../../components/guards/machine";

// The policies, on plans of the real program: none is broken by the example stacks, each by one thing that is changed.

async function judged(options: Options, stack: string): Promise<Judged> {
  const { backend, hosts } = parsedCloud(options, stack);
  const documents = stepsOf(await planOf(options, { stack })).map(({ document }) => document);
  return { lab: backend === "lab", hosts, documents, ownPassphrase: true };
}

const broken = (plan: Judged): string[] => violations(plan).map(({ rule }) => rule.name);

let dev: Judged;

test.before(async () => {
  dev = await judged(
    { ...development.options, security: five.options.security },
    development.stack,
  );
});

test.serial("the example stacks keep all rules", async (t) => {
  const production = {
    ...readStackFile("Pulumi.production.example.yaml"),
    secrets: { "pacemaker-bmc": "Bmc-of-all-12345" },
  };
  t.deepEqual(broken(dev), []);
  for (const [stack, options] of [
    [alone.stack, alone.options],
    ["segregated", readStackFile("Pulumi.segregated.yaml")],
    ["libvirt", readStackFile("Pulumi.libvirt.yaml")],
    ["production", production],
  ] as const) {
    t.deepEqual(
      broken(await judged(options, stack)),
      stack === "libvirt" ? ["tls-for-keystone-alone"] : [],
      stack,
    );
  }
  t.deepEqual(violations(await judged(five.options, five.stack)), []);
});

/** All hosts have a failure domain of their own, but these share one. */
const together = (...names: readonly string[]): Judged => ({
  ...dev,
  hosts: dev.hosts.map((host) => ({
    ...host,
    failureDomain: names.includes(host.name) ? "rack" : host.name,
  })),
});

const withParams = (params: object): Judged => ({
  ...dev,
  documents: dev.documents.map((each) =>
    each.step.service === "ceph" ? { ...each, params: { ...each.params, ...params } } : each,
  ),
});

const withCertificate = (content: string, file = PUBLIC_CERTIFICATE): Judged => ({
  ...dev,
  lab: false,
  documents: [{ ...dev.documents[0]!, files: { [file]: { content } } }, ...dev.documents],
});

const key = tlsKey({ seed: SEED, stack: "dev", name: "tls-public", version: 1 });

/** One that began years ago. */
function fromAuthority(daysLeft: number): string {
  const end = new Date(Date.now() + daysLeft * 86_400_000);
  return issued({ key, name: "CA" }, { key, name: "cloud" }, ["10.77.3.10"], end);
}

function selfSigned(days: number): string {
  return openssl(["req", "-x509", "-subj", "/CN=10.77.3.10", "-days", String(days)], key);
}

function endingIn(days: number, tls = "required"): Judged {
  const plan = withCertificate(selfSigned(90));
  const params = { certificates_end: new Date(Date.now() + days * 86_400_000).toISOString(), tls };
  return { ...plan, documents: [{ ...dev.documents[0]!, params }, ...plan.documents] };
}

const expired = readFileSync(path.join(__dirname, "../fixtures/tls/expired.pem"), "utf8");

const careful = readStackFile("examples/three-servers.yaml");

const withOptions = (changes: Options): Judged => ({
  ...dev,
  options: parsedCloud({ ...careful, ...changes }, "production"),
});

test("a stack can say none, and with safeDefaults it has to say something", (t) => {
  t.deepEqual(broken(withOptions({ backup: "none", monitoring: { receivers: " None" } })), []);
  const severities = (safeDefaults: boolean): string[] => {
    const cloud = parsedCloud({ ...careful, backup: undefined, safeDefaults }, "production");
    return violations({ ...dev, options: cloud }, rulesOf(cloud)).map(({ rule }) => rule.severity);
  };
  t.deepEqual([true, false].map(severities), [["mandatory"], ["advisory"]]);
});

test("five controllers outlive the loss of a rack of two, not of three", (t) => {
  const messages = (racks: string): string[] => {
    const hosts = racks.split(" ").map((failureDomain, i) => ({
      name: `c${i}`,
      roles: ["controller"] as const,
      failureDomain,
    }));
    return violations({ ...dev, hosts })
      .filter(({ rule }) => rule.name === "controllers-spread")
      .map(({ message }) => message);
  };
  t.deepEqual(messages("a a b b c"), []);
  t.deepEqual(messages("a a a a a"), []);
  t.deepEqual(messages("a a b b a"), [
    "failure domain a: expected at most 2 of 5 controllers, got c0, c1, c4. Fix: place the controllers in three failure domains, or in two with a witness (docs/two-rooms.md). Or add controllers-spread to acceptedRisks",
  ]);
});

test("a site accepts advice by name, and nothing else", (t) => {
  const found = (...acceptedRisks: string[]): ReturnType<typeof findings> =>
    findings(
      parsedCloud({ ...careful, acceptedRisks, safeDefaults: true }, "production"),
      together("ctl1", "ctl2"),
    );
  t.is(found().advisory.length, 3);
  t.regex(
    found("controllers-spread", " copies-spread").advisory.join(),
    /^[^:]+: [^:]+monitors[^:]+: [^:]+$/,
  );
  t.deepEqual(found("controllers-spread", "copies-spread", "monitors-spread"), {
    advisory: [],
    mandatory: [],
  });
  t.deepEqual(found("monitor-spread", "backups-or-none").mandatory, [
    "acceptedRisks: expected an advisory rule, got monitor-spread. Fix: did you mean monitors-spread?",
    "acceptedRisks: expected an advisory rule, got backups-or-none, which is mandatory. Fix: remove it, and follow the rule",
  ]);
});

const BROKEN: Readonly<Record<string, () => Judged>> = {
  "three-controllers": () => ({
    ...withCertificate(selfSigned(90)),
    hosts: dev.hosts.filter(({ name }) => !["ctl2", "ctl3"].includes(name)),
  }),
  "ceph-two-at-least": () => withParams({ min_size: 1, size: 2 }),
  "controllers-spread monitors-spread copies-spread": () => together("ctl1", "ctl2"),
  "controllers-spread monitors-spread copies-spread gateways-spread": () =>
    together("ctl1", "ctl2", "ctl3"),
  "tls-outside-the-lab": () => ({ ...dev, lab: false }),
  "tls-for-keystone-alone": () => ({ ...dev, lab: false, hosts: dev.hosts.slice(0, 3) }),
  "backups-or-none": () => withOptions({ backup: undefined }),
  "alerts-or-none": () => withOptions({ monitoring: { enabled: true } }),
  "operators-named": () => withOptions({ firewall: undefined }),
  "hypervisors-pinned": () => {
    const { options } = withOptions({});
    const { libvirt } = parsedCloud(readStackFile("Pulumi.libvirt.yaml"), "production");
    return { ...dev, options: { ...options!, backend: "libvirt", libvirt } };
  },
  "tls-between-hosts": () => endingIn(10_000, "used"),
  "host-certificates-in-date": () => endingIn(-1),
  "host-certificates-last": () => endingIn(700),
  "certificate-in-date": () => withCertificate(expired),
  "certificate-lasts": () => withCertificate(fromAuthority(29)),
  "passphrase-outside-the-lab": () => ({
    ...withCertificate(selfSigned(90)),
    ownPassphrase: false,
  }),
};

for (const [names, plan] of Object.entries(BROKEN)) {
  test(`broken alone: ${names}`, (t) => {
    t.deepEqual(broken(plan()), names.split(" "));
    for (const { message } of violations(plan()))
      t.regex(message, /^.+: expected .+\. Fix: .+[^.]$/);
  });
}

test("a certificate of six days has to last for two more", (t) => {
  const plan = withCertificate(selfSigned(6));
  const after = (days: number): string[] => {
    const then = Date.now() + days * 86_400_000;
    const clock = mock.method(Date, "now", () => then);
    try {
      return broken(plan);
    } finally {
      clock.mock.restore();
    }
  };
  t.deepEqual([3.9, 4.1, 6.1].map(after), [[], ["certificate-lasts"], ["certificate-in-date"]]);
});

test("the stack's certificate may expire if the controllers renew it, but not a self-signed one", (t) => {
  t.deepEqual(broken(withCertificate(fromAuthority(-1), STACKS_CERTIFICATE)), []);
  t.deepEqual(broken(withCertificate(fromAuthority(-1))), ["certificate-in-date"]);
  t.deepEqual(broken(withCertificate(expired, STACKS_CERTIFICATE)), ["certificate-in-date"]);
});

test("each rule has a plan that breaks it", (t) => {
  t.deepEqual(
    [...new Set(Object.keys(BROKEN).flatMap((names) => names.split(" ")))].sort(),
    RULES.map(({ name }) => name).sort(),
  );
});

test("a rule that lacks its input fails", (t) => {
  t.throws(() => violations({ ...dev, hosts: [] }), { message: /expected hosts in the plan/ });
  t.throws(() => violations({ ...dev, documents: [] }), { message: /expected steps in the plan/ });
  t.throws(() => violations(withParams({ min_size: undefined })), { message: /Ceph's settings/ });
  t.false(hasOwnPassphrase("without-a-file", { PULUMI_CONFIG_PASSPHRASE: "" }));
  t.true(hasOwnPassphrase("without-a-file", { PULUMI_CONFIG_PASSPHRASE: "chosen" }));
});
