import { execFileSync } from "node:child_process";
import { createPrivateKey } from "node:crypto";
import * as fs from "node:fs";
import test, { type ExecutionContext } from "ava";
import { openssl } from "../../cli/commands/certificate";
import { acmeSecret } from "../../components/config/given-secrets";
import { service } from "../../components/core/catalogue";
import { RUNNER } from "../../components/core/document";
import { taskDocument } from "../../components/core/jobs";
import { stopContent } from "../../components/core/removal";
import { tlsKey } from "../../components/secrets";
import { issued, selfSigned } from "../../components/secrets/x509";
import { BUILT_IN } from "../../components/services";
import { type Options, parsedCloud, SEED } from "../fixtures/config/fixtures";
import { development } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { Controller, type Stack } from "./support/controller";
import { until } from "./support/member";
import { hostImage, localCertificate, startDaemon } from "./support/planned";

// Two controllers renew the public certificate with Debian's lego, pebble, BIND, HAProxy and one MariaDB. The tests run in order.

const FOLDER = ".cloud/renewaltest";
const NAME = "cloud.example.org";
const ACME = { directory: "https://127.0.0.1:14000/dir", email: "ops@example.org" };
const LIFE_HOURS = 6 * 24;
const TSIG = Buffer.from("the key for updates of the zone.").toString("base64");
const IDLE = "acme-renew: unchanged\nhaproxy-certificate: unchanged\n";
const RENEWED = /renewed the public certificate\n.*reloaded haproxy/;

const keyOf = (name: string, version = 1): string =>
  tlsKey({ name, seed: SEED, stack: "dev", version });
const FORMER_CA = { key: keyOf("former"), name: "former" };

/** It is years old, and still ends after all that pebble issues. */
function old(version = 1): string {
  const end = new Date(Date.now() + 100 * 86_400_000);
  return issued(FORMER_CA, { key: keyOf("tls-public", version), name: NAME }, [NAME], end);
}

const controllers: Controller[] = [];
let [first, second] = controllers as [Controller, Controller];
let [trusted, withoutPebble] = ["", ""];
let manual: Stack, automatic: Stack;

async function stackOf(
  {
    acme,
    authority = trusted,
    certificate = old(),
  }: { acme?: object; authority?: string; certificate?: string },
  more: Options = {},
): Promise<Stack> {
  const folder = fs.mkdtempSync(`${FOLDER}/tls`);
  const files = { authority: `${folder}/ca.pem`, certificate: `${folder}/public.pem` };
  fs.writeFileSync(files.authority, authority);
  fs.writeFileSync(files.certificate, certificate);
  const options = {
    ...development.options,
    ...more,
    tls: { ...files, ...(acme && { acme }), name: NAME },
  };
  return { cloud: parsedCloud(options, "dev"), plan: await planOf(options) };
}

async function startAuthority({ image }: Controller, vip: string): Promise<void> {
  const pebble = {
    certificate: "/tmp/localhost.pem",
    certificateValidityPeriod: LIFE_HOURS * 3600,
    httpPort: 80,
    listenAddress: "127.0.0.1:14000",
    managementListenAddress: "127.0.0.1:15000",
    privateKey: "/tmp/localhost.key",
  };
  for (const [file, text] of Object.entries({
    "/etc/resolv.conf": "nameserver 127.0.0.1",
    "/tmp/named.conf": `options { directory "/tmp"; recursion no; dnssec-validation no; };
key updater { algorithm hmac-sha256; secret "${TSIG}"; };
zone example.org { type primary; file "zone"; allow-update { key updater; }; };`,
    "/tmp/pebble.json": JSON.stringify({ pebble }),
    "/tmp/zone": `$TTL 1\n@ SOA ns ops 1 1 1 1 1\n@ NS ns\nns A 127.0.0.1\ncloud A ${vip}`,
  }))
    image.must(`cat >${file}`, `${text}\n`);
  withoutPebble = selfSigned(FORMER_CA) + localCertificate(image);
  startDaemon(image, "named", "named -g -c /tmp/named.conf");
  startDaemon(
    image,
    "pebble",
    "env PEBBLE_VA_NOSLEEP=1 PEBBLE_WFE_NONCEREJECT=0 pebble -config /tmp/pebble.json",
  );
  const root = "curl -sf --cacert /tmp/localhost.pem https://127.0.0.1:15000/roots/0";
  await until("the CA", () => image.run(`getent hosts ${NAME} && ${root}`).status === 0);
  trusted = withoutPebble + image.must(root);
}

async function startDatabase(): Promise<void> {
  const socket = "/run/mysqld/mysqld.sock";
  const pair = `eth0 netns ${first.image.pid} type veth peer name eth0 netns ${second.image.pid}`;
  execFileSync("ip", ["link", "add", ...pair.split(" ")]);
  for (const [i, { image }] of controllers.entries())
    image.must(`ip address add 192.0.2.${i + 1}/24 dev eth0 && ip link set eth0 up`);
  startDaemon(first.image, "database", "mariadbd --user=mysql --skip-networking");
  startDaemon(first.image, "relay", `socat TCP-LISTEN:3307,fork UNIX:${socket}`);
  startDaemon(second.image, "relay", `socat UNIX-LISTEN:${socket},fork TCP:192.0.2.1:3307`);
  await until("the database", () => second.image.run("mariadb -e 'SELECT 1'").status === 0);
}

test.before(async (t) => {
  t.timeout(1_200_000);
  fs.mkdirSync(FOLDER, { recursive: true });
  manual = await stackOf({ authority: selfSigned(FORMER_CA) });
  for (const name of ["ctl1", "ctl2"])
    controllers.push(new Controller(name, await hostImage(manual.plan, name), manual));
  [first, second] = controllers as [Controller, Controller];
  first.image.install(["bind9", "lego", "pebble"]);
  first.image.must(`ip address add ${manual.cloud.vips.internal}/32 dev lo`);
  await startAuthority(first, manual.cloud.vips.public);
  await startDatabase();
  automatic = await stackOf({ acme: ACME });
});

test.afterEach.always((t) => {
  if (!t.passed) t.log(first.image.run("tail -n 5 /tmp/*.log /var/log/openstack-ha/acme-*").output);
});

test.after.always(() => {
  for (const { image } of controllers) image.close();
  fs.rmSync(FOLDER, { force: true, recursive: true });
});

const issuer = async (of: Controller): Promise<string> => (await of.served(trusted)).issuer;
const serial = async (of: Controller): Promise<string> => (await of.served(trusted)).serialNumber;

async function bothServeTheSame(t: ExecutionContext): Promise<void> {
  t.is(await serial(second), await serial(first));
}

test.serial("a cloud that gets the job keeps its certificate", async (t) => {
  for (const each of controllers) {
    each.up(manual);
    each.up(automatic);
    t.is(await issuer(each), "CN=former");
  }
});

test.serial(
  "only the controller with the VIP orders, and the other loads the result",
  async (t) => {
    t.is(second.job(), IDLE);
    t.regex(first.job(), RENEWED);
    t.regex(await issuer(first), /Pebble/);
    t.deepEqual(second.drift(), []);
    second.job();
    await bothServeTheSame(t);
    t.is(first.job(), IDLE);
    t.is(first.notices(), "");
  },
);

test.serial("drift finds nothing, and up keeps the renewed certificate", async (t) => {
  t.deepEqual(first.drift(), []);
  t.deepEqual(new Set(first.up()), new Set(["unchanged"]));
  t.regex(await issuer(first), /Pebble/);
});

test.serial("the next order comes at half life, and one at most in an hour", async (t) => {
  const before = await serial(first);
  first.setClock(LIFE_HOURS / 2 - 1);
  t.is(first.job(), IDLE);
  first.setClock(LIFE_HOURS / 2 + 1);
  t.regex(first.job(), RENEWED);
  t.not(await serial(first), before);
  t.is(first.job(), IDLE);
});

test.serial("a controller without its file gets it, also after the database lost it", async (t) => {
  first.image.must("mariadb", "UPDATE openstack_ha.acme SET certificate = ''");
  first.job();
  t.notRegex(first.image.must("mariadb", "SELECT * FROM openstack_ha.acme"), /PRIVATE KEY/);
  second.image.must("rm /etc/haproxy/certs/public.pem");
  t.true(second.drift().includes("public certificate"));
  second.up();
  await bothServeTheSame(t);
});

test.serial("each controller warns of its own certificate, and then pages", (t) => {
  second.setClock(LIFE_HOURS - 47);
  t.regex(second.notices(), /^attention\tcertificate\tthe public certificate on ctl2 /);
  second.setClock(LIFE_HOURS - 23);
  t.regex(second.notices(), /^attention\texpiry\t/);
});

test.serial("a failed order gives a notice, until a proof by DNS succeeds", async (t) => {
  const values = {
    RFC2136_NAMESERVER: "127.0.0.1:53",
    RFC2136_TSIG_ALGORITHM: "hmac-sha256.",
    RFC2136_TSIG_KEY: "updater",
    RFC2136_TSIG_SECRET: TSIG,
  };
  const secrets = Object.fromEntries(
    Object.entries(values).map(([name, value]) => [acmeSecret(name), value]),
  );
  const acme = { ...ACME, dns: "rfc2136", variables: Object.keys(values) };
  // The CA remembers an account's proof.
  first.up(await stackOf({ acme }, { secrets, secretVersions: { "acme-account": 2 } }));
  first.image.must(
    "nft -f -",
    "table ip test { chain dns { type filter hook input priority 0; udp dport 53 reject; }; }",
  );
  first.setClock(LIFE_HOURS / 2 + 3);
  t.regex(first.job(), /no new certificate/);
  t.regex(
    first.notices(),
    /^attention\tcertificate\t.* failed on ctl1: .*rfc2136.*<secret>.*refused.* Fix: /,
  );
  await bothServeTheSame(t);
  first.image.must("nft delete table ip test");
  t.is(first.job(), IDLE);
  first.setClock(LIFE_HOURS / 2 + 4);
  t.regex(first.job(), RENEWED);
  t.is(first.notices(), "");
});

test.serial("with a new seed, the certificate stays and a new account renews it", async (t) => {
  const before = await serial(first);
  const rotation = {
    nextSeed: SEED.toLowerCase(),
    security: { rotation: "used" },
    tlsPrivateKey: keyOf("tls-public"),
  };
  first.up(await stackOf({ acme: ACME }, rotation));
  t.is(await serial(first), before);
  first.setClock(LIFE_HOURS / 2 + 6);
  t.regex(first.job(), RENEWED);
});

test.serial("a new key ends the certificates of the old one", async (t) => {
  first.up(
    await stackOf({ acme: ACME, certificate: old(2) }, { secretVersions: { "tls-public": 2 } }),
  );
  t.is(await issuer(first), "CN=former");
  // The last order is in the future then.
  first.setClock(0);
  t.regex(first.job(), RENEWED);
  t.true((await first.served(trusted)).checkPrivateKey(createPrivateKey(keyOf("tls-public", 2))));
});

test.serial("HAProxy gets no certificate that its clients would refuse", async (t) => {
  first.up(await stackOf({ acme: ACME, authority: withoutPebble }));
  first.setClock(2);
  first.job();
  t.regex(first.notices(), /a CA that tls.authority doesn't name/);
  t.is(await issuer(first), "CN=former");
});

test.serial("a self-signed certificate stays", async (t) => {
  const request = `req -x509 -days 1 -subj /CN=${NAME} -addext subjectAltName=DNS:${NAME}`;
  const certificate = openssl(request.split(" "), keyOf("tls-public"));
  first.up(await stackOf({ acme: ACME, authority: trusted + certificate, certificate }));
  first.setClock(13);
  t.is(first.job(), IDLE);
  t.is(first.notices(), "");
});

test.serial("without tls.acme, the stack's certificate returns and the job ends", async (t) => {
  t.regex(await issuer(second), /Pebble/);
  second.up(manual);
  t.throws(() => second.job(), { message: /expected secret acme-key/ });
  second.image.must("touch /run/units/openstack-job-acme.service.failed");
  const { cloud } = manual;
  const host = cloud.hosts[1]!;
  const {
    directories,
    params = {},
    script = [],
  } = stopContent(service(BUILT_IN, "acme"), cloud, host);
  const task = { params, scripts: [script].flat(), service: "acme", stage: "stop", timeout: 100 };
  second.image.must(
    RUNNER,
    JSON.stringify({ ...taskDocument({ cloud, host }, task), directories }),
  );
  t.is(
    second.image.must("find /etc/openstack-ha/acme /run/units -type f"),
    "/run/units/haproxy.service.active\n",
  );
  t.is(await issuer(second), "CN=former");
});
