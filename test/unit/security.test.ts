import { createPrivateKey, X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import test from "ava";
import { TLS_STAGES } from "../../components/config/security";
import { BUILT_IN } from "../../components/services";
import { digest } from "../../components/util/render";
import { CLOUD, type State } from "../../components/core/state";
import { securityLines, securityRefusals } from "../../components/guards/security";
import { MEMBER } from "../../components/hosts/members";
import { plainSecret } from "../../components/secrets";
import { proxyPort } from "../../components/core/ports";
import { type Options, parsedCloud, SEED } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";
import { inspect, type Planned, planOf, stepsOf } from "./support/plan";
import { filesOf } from "./support/rendered";

const options = (security: Options, more: Options = {}) => ({
  ...development.options,
  security,
  ...more,
});
const cloudWith = (security: Options) => parsedCloud(options(security), "dev");
const storeOf = (plan: Planned, host: string) =>
  JSON.parse(inspect(plan.named(`base-secrets-${host}`).inputs.stdin).value as string) as Record<
    string,
    { value: string; version: number }
  >;

test("each port says what protects it, and only these stay in clear text", (t) => {
  const ports = BUILT_IN.services.flatMap((each) => each.ports);
  for (const { port, protection } of ports) {
    t.truthy(
      protection.by === "proxy" || (protection.by === "daemon" ? protection.how : protection.why),
      String(port),
    );
    if (protection.by === "proxy") t.false(ports.some((each) => each.port === proxyPort(port)));
  }
  const clear = ports
    .filter(({ listens, protection }) => listens !== false && protection.by === "firewall")
    .map(({ port }) => port);
  t.deepEqual(
    [...new Set(clear)].sort((a, b) => a - b),
    [53, 123, 3260, 4369, 5354, 5403, 5555, 6081, 6789, 8406, 8408, 9200],
  );
});

test("a certificate is always the same, for its host, and signed by the CA of its kind", (t) => {
  const text = (name: string, certificatesUntil = "2028-02") =>
    plainSecret(cloudWith({ certificatesUntil }), { seed: SEED }, name);
  const [own, controllers, hosts] = [
    "tls-controller-ctl1",
    "tls-authority-controller",
    "tls-authority-host",
  ].map((name) => new X509Certificate(text(name)));
  t.is(own!.subjectAltName, "DNS:ctl1, IP Address:10.77.0.11, IP Address:10.77.0.10");
  t.is(own!.validTo, "Feb 29 23:59:59 2028 GMT");
  t.true(own!.checkPrivateKey(createPrivateKey(text("tls-controller-ctl1"))));
  t.deepEqual(
    [own!.ca, own!.verify(controllers!.publicKey), own!.verify(hosts!.publicKey)],
    [false, true, false],
  );
  t.false(own!.checkPrivateKey(createPrivateKey(text("tls-controller-ctl1", "2030-02"))));
  t.is(text("tls-authority-host", "2030-02"), hosts!.toString());
  // Hosts refuse another text under the same version.
  t.is(digest(text("tls-controller-ctl1") + text("tls-authority-controller")), "ad11e2640d0c439c");
});

test.serial(
  "a compute host has the credentials that SECURITY.md lists, and no other",
  async (t) => {
    const plan = await planOf(options({ tls: "required" }));
    const names = Object.keys(storeOf(plan, "cmp2")).filter(
      (name) => !/^(ssh-known|tls-authority)-/.test(name),
    );
    const listed = /## What a compute host holds[^#]*/
      .exec(fs.readFileSync("SECURITY.md", "utf8"))![0]
      .match(/(?<=^\| `)[^`]+/gm)!;
    t.deepEqual(names, listed.map((name) => name.replace("HOST", "cmp2")).sort());
    t.deepEqual(
      plan.resources
        .flatMap(({ name }) => /^registration-role-(.*)-admin$/.exec(name)?.[1] ?? [])
        .sort(),
      ["cinder", "nova"],
    );
    t.deepEqual(
      filesOf(plan)
        .filter(({ content }) =>
          /http:\/\/10\.77\.0\.\d+:(?!9200)|[ =,]tcp:10\.|:5672/.test(content),
        )
        .map(({ path }) => path),
      [],
    );
  },
);

test.serial(
  "in each step of TLS and of a new seed, hosts have what their steps name, and a value changes only with its version",
  async (t) => {
    const nextSeed = SEED.toUpperCase();
    const hosts = (development.options.hosts as Options[]).map((each) =>
      each.name === "cmp2" ? { ...each, state: "drained" } : each,
    );
    const more = { hosts, monitoring: { enabled: true }, nextSeed, services: ["barbican", "heat"] };
    const known = new Map<string, string>();
    const stores = [];
    for (const security of [
      ...TLS_STAGES.map((tls) => ({ tls })),
      ...["offered", "used"].map((rotation) => ({ rotation, tls: "required" })),
    ]) {
      const plan = await planOf(options(security, more));
      for (const { document } of stepsOf(plan)) {
        const store = storeOf(plan, document.step.host);
        for (const [name, version] of Object.entries(document.secrets ?? {})) {
          t.is(store[name]?.version, version, name);
          const key = `${name.replace(/^other-/, "")} ${version}`;
          t.is(store[name]!.value, known.get(key) ?? store[name]!.value, key);
          known.set(key, store[name]!.value);
        }
      }
      stores.push(storeOf(plan, "ctl1"));
    }
    const done = cloudWith({ generation: 2, tls: "required" });
    for (const [name, { value }] of Object.entries(stores[3]!)) {
      const now = stores[5]![name]?.value;
      t.not(now, value, name);
      if (now) t.is(now, plainSecret(done, { seed: nextSeed }, name), name);
    }
  },
);

function deployed(security: Options, journal = {}): State {
  return {
    pending: [],
    resources: [
      { urn: "cloud", type: CLOUD, outputs: { configuration: cloudWith(security), journal } },
      {
        urn: "a::host-ctl1",
        type: MEMBER,
        outputs: { id: 11, rebuild: 1, roles: ["controller"], state: "active" },
      },
    ],
  };
}

test("a running cloud takes one finished step at a time", (t) => {
  const refusal = (was: Options, now: Options, journal = {}) =>
    securityRefusals(
      cloudWith({ tls: "off", ...now }),
      deployed({ tls: "off", ...was }, journal),
    ).join();
  t.deepEqual(securityRefusals(cloudWith({ tls: "required" }), { pending: [], resources: [] }), []);
  t.is(refusal({}, { tls: "offered" }), "");
  t.is(refusal({ tls: "offered" }, {}, { step: "failed" }), "");
  t.is(refusal({ tls: "used" }, { tls: "used" }, { step: "failed" }), "");
  t.is(refusal({ rotation: "used" }, { generation: 2 }), "");
  t.regex(refusal({}, { tls: "used" }), /Fix: set it to offered$/);
  t.regex(refusal({ tls: "required" }, {}), /no way back/);
  t.regex(refusal({ tls: "offered" }, { tls: "used" }, { step: "failed" }), /has not finished/);
  t.regex(refusal({}, { generation: 2 }), /secret rotate/);
  t.regex(refusal({ generation: 2 }, {}), /the cloud has the seed 2/);
  t.regex(refusal({}, { rotation: "offered", tls: "offered" }), /together with the seed/);
  t.regex(
    securityLines(cloudWith({ tls: "used" }), deployed({ tls: "offered" })).join(),
    /step 2 of 3/,
  );
});

test("workflows name their actions by commit", (t) => {
  const texts = fs
    .readdirSync(".github/workflows")
    .map((name) => fs.readFileSync(`.github/workflows/${name}`, "utf8"))
    .concat(fs.readFileSync("cli/templates/update.yml", "utf8"));
  for (const line of texts.join("").match(/uses: .*/g)!) t.regex(line, /@[0-9a-f]{40} # v/);
});
