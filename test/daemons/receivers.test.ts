import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { RUNNER } from "../../components/core/document";
import { dropInPath } from "../../components/util/render";
import { development } from "../unit/support/clouds";
import type { Image } from "../unit/support/image";
import { planOf } from "../unit/support/plan";
import { until } from "./support/member";
import {
  hostImage,
  localCertificate,
  startDaemon,
  stdin,
  writeCertificates,
} from "./support/planned";

// Debian's Alertmanager with its rendered files sends to Exim, and to a mock of Slack and PagerDuty. The tests run in order.

const MOCK = "http://127.0.0.1:8099";
const mail = (port: number) => ({
  name: `mail-${port}`,
  type: "email",
  from: "cloud@example.org",
  server: `127.0.0.1:${port}`,
  to: ["ops@example.org"],
  user: "cloud",
});
const receivers = [
  mail(25),
  mail(465),
  { ...mail(587), hello: "cloud.example.org" },
  { name: "chat", type: "slack" },
  { name: "on-call", type: "pagerduty", severity: "critical", url: `${MOCK}/v2/enqueue` },
];
const secrets = {
  ...Object.fromEntries([25, 465, 587].map((port) => [`alert-mail-${port}`, "password-for-mail"])),
  "alert-chat": `${MOCK}/services/T0/B0/token`,
  "alert-on-call": "0a".repeat(16),
};

let image: Image;

/** One that began long ago doesn't wait for others of its group. */
function alert(labels: string): void {
  image.must(`amtool alert add --start=2020-01-01T00:00:00Z ${labels}`);
}

function hostDown(host: string, end = "2099"): void {
  alert(
    `alertname=HostDown cloud=dev severity=critical host=${host} --annotation='summary="${host} is down"' --end=${end}-01-01T00:00:00Z`,
  );
}

const received = () =>
  JSON.parse(image.must(`curl -sf ${MOCK}`)) as Record<"incidents" | "messages", string[]>;

async function incidents(count: number): Promise<string[]> {
  await until(`${count} incidents`, () => received().incidents.length === count);
  return received().incidents;
}

test.before(async (t) => {
  t.timeout(1_200_000);
  const plan = await planOf({
    ...development.options,
    monitoring: { enabled: true, receivers },
    secrets,
  });
  image = await hostImage(plan, "ctl1");
  image.install(["exim4-daemon-light", "prometheus-alertmanager", "promtool"]);
  writeCertificates(image, plan, "ctl1");
  image.must(RUNNER, stdin(plan, "prometheus-configure-ctl1"));
  image.must("cat >>/etc/ssl/certs/ca-certificates.crt", localCertificate(image));
  for (const [name, file] of Object.entries({
    "exim.conf": "/etc/exim4/exim4.conf",
    "receivers.py": "/tmp/receivers.py",
  }))
    image.must(`cat >${file}`, fs.readFileSync(path.join(__dirname, "support", name), "utf8"));
  startDaemon(image, "exim", "exim4 -bdf");
  startDaemon(image, "mock", "python3 /tmp/receivers.py");
  // The end of an alert would take a minute.
  image.must("sed -i '/group_interval/s/1m/2s/' /etc/prometheus/alertmanager.yml");
  const [, command] = /^ExecStart=(\/.*?)\nRestart/ms.exec(
    image.read(dropInPath("prometheus-alertmanager")),
  )!;
  startDaemon(image, "alertmanager", `runuser -u prometheus -- ${command!}`);
  await until("the daemons", () => image.run(`amtool alert && curl -sf ${MOCK}`).status === 0);
  hostDown("cmp1");
});

test.afterEach.always((t) => {
  if (!t.passed) t.log(image.run("tail /tmp/*.log /var/log/exim4/*").output);
});

test.after.always(() => {
  image.close();
});

for (const [port, hello] of [
  [465, "example.org"],
  [587, "cloud.example.org"],
] as const)
  test.serial(`email arrives by port ${port}, with TLS and a login`, async (t) => {
    const mailbox = (): string => image.run(`cat /var/mail/${port}`).output.replaceAll("=\n", "");
    await until("an email", () => mailbox().includes("cmp1 is down"));
    t.regex(mailbox(), new RegExp(`helo=${hello}\\)\\s+by mail.example.org with (utf8)?esmtpsa`));
    t.regex(mailbox(), /^Subject: .*HostDown/m);
  });

test.serial("Alertmanager refuses a mail server without TLS", async (t) => {
  const log = (): string => image.read("/tmp/alertmanager.log");
  await until("the refusal", () => log().includes("STARTTLS"));
  t.regex(log(), /mail-25.*does not advertise the STARTTLS/);
});

test.serial("Slack gets a warning too, and PagerDuty only what is critical", async (t) => {
  alert("alertname=DiskFills cloud=dev severity=warning host=ctl1 --annotation=summary=full");
  await until("two messages", () => received().messages.length >= 2);
  t.deepEqual(new Set(received().messages), new Set(["cmp1 is down\n", "full\n"]));
  t.deepEqual(await incidents(1), ["dev: cmp1 is down"]);
});

test.serial("a second dead host is a second incident, and each ends by itself", async (t) => {
  hostDown("ctl2");
  t.deepEqual(await incidents(2), ["dev: cmp1 is down", "dev: ctl2 is down"]);
  hostDown("cmp1", "2021");
  t.deepEqual(await incidents(1), ["dev: ctl2 is down"]);
});

test.serial("the guide's test alert pages", async (t) => {
  alert("alertname=Test severity=critical");
  t.deepEqual(await incidents(2), ["Test", "dev: ctl2 is down"]);
});
