import { spawnSync } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { stackSecrets } from "../../cli/project/state";
import { stackCloud } from "../../cli/project/stack";
import { eventually } from "../../components/access/openstack";
import { certificateKey } from "../../components/guards/certificate";
import { Scratch } from "../cloud/support/scratch";
import { SEED, stackFileText } from "../fixtures/config/fixtures";
import { printed, run } from "../support/lab";
import { development } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { plannedImage } from "./support/planned";

const STACK = "acmetest";
const FOLDER = `.cloud/${STACK}`;

test("certificate renew gets one from an ACME server, whose question HAProxy answers", async (t) => {
  t.timeout(600_000);
  const file = `${FOLDER}/public.pem`;
  const acme = { directory: "https://localhost:14000/dir", email: "ops@example.org" };
  const options = {
    ...development.options,
    tls: { acme, authority: file, certificate: file, name: "cloud.example.org" },
  };
  const scratch = new Scratch(STACK, stackFileText(options));
  t.teardown(() => {
    for (const each of [scratch.config, FOLDER]) fs.rmSync(each, { force: true, recursive: true });
  });
  await scratch.pulumi("stack", "init");
  await scratch.pulumi("config", "set", "--secret", "openstack-ha:seed", SEED);
  await printed(`certificate self-sign ${file}`);

  const image = await plannedImage(await planOf(options, { stack: STACK }), "ctl1");
  t.teardown(() => {
    image.close();
  });
  const [certificate, privateKey, config] = ["ca.pem", "ca.key", "pebble.json"].map((name) =>
    path.resolve(FOLDER, name),
  ) as [string, string, string];
  await run(
    "openssl",
    `req -x509 -newkey rsa:2048 -noenc -subj /CN=ca -addext subjectAltName=DNS:localhost -keyout ${privateKey} -out ${certificate}`.split(
      " ",
    ),
    60,
  );
  fs.writeFileSync(
    config,
    JSON.stringify({
      pebble: { certificate, httpPort: 80, listenAddress: "127.0.0.1:14000", privateKey },
    }),
  );
  image.beside(
    "pebble-challtestsrv",
    "-defaultIPv4=10.77.3.10",
    "-defaultIPv6=",
    "-http01=",
    "-https01=",
    "-tlsalpn01=",
  );
  image.beside(
    "env",
    "PEBBLE_VA_NOSLEEP=1",
    "pebble",
    "-config",
    config,
    "-dnsserver",
    "127.0.0.1:8053",
  );
  await eventually("the ACME server", 60, () =>
    Promise.resolve(image.must(`curl -k ${acme.directory}`)),
  );
  const renew = (...flags: string[]) =>
    spawnSync(
      "nsenter",
      ["--net", `--target=${image.pid}`, "./cloud", "certificate", "renew", ...flags],
      {
        encoding: "utf8",
        env: { ...process.env, LEGO_CA_CERTIFICATES: certificate },
      },
    );
  const present = () => new X509Certificate(fs.readFileSync(file));

  t.regex(
    renew().stderr,
    /Fix: run .*up.* first, and let the CA reach port 80 of cloud.example.org/,
  );
  t.is(present().issuer, "CN=cloud.example.org");
  image.must(
    "ip address add 10.77.3.10/32 dev lo; mkdir /run/haproxy; haproxy -D -q -f /etc/haproxy/haproxy.cfg",
  );
  const first = renew();
  t.regex(first.stdout, /^Wrote .*\nSet tls.authority to/, first.stderr);
  const { issuer, serialNumber } = present();
  t.regex(issuer, /Pebble/);
  t.true(
    present().checkPrivateKey(
      createPrivateKey(certificateKey(stackCloud(STACK), stackSecrets(STACK))!),
    ),
  );
  t.is(renew().stdout, "Nothing was renewed.\n");
  t.is(renew("--force").status, 0);
  t.not(present().serialNumber, serialNumber);
});
