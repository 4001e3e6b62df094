import * as path from "node:path";
import test from "ava";
import { servicesIn } from "../../components/core/catalogue";
import { vipUrl } from "../../components/core/url";
import { cloudFolder } from "../../components/util/paths";
import { launchBrowser } from "../cloud/dashboard";
import { power, printed, sleep } from "../support/lab";
import { OUTSIDE } from "./runner/catalogue";
import { CONTROLLERS, site, until, untilRecovered } from "./support/lab";
import { addReceivers, received } from "./support/receivers";
import { member, servers } from "./support/tenant";
import { PAGES } from "./support/things";

// No alert in 20 quiet minutes, the overview, and an alert for each of eleven faults.

test.before(addReceivers);

const QUIET_MS = 20 * 60_000;

test.serial("20 quiet minutes cause no alert", async (t) => {
  await until("a heartbeat", () => received.some(({ to }) => to === "/outside"), 300);
  await sleep(received[0]!.at + QUIET_MS - Date.now());
  t.deepEqual(
    received.filter(({ to }) => to === "/people").map(({ annotations }) => annotations.summary),
    [],
  );
});

test.serial("the overview needs a login, and each graph has data", async (t) => {
  const [url, username, password] = (await printed("monitoring")).match(/\S+$/gm) as [
    string,
    string,
    string,
  ];
  for (const page of ["", "../api/v1/alerts"]) t.is((await fetch(url + page)).status, 401);
  const [{ id }] = await servers();
  const query = encodeURIComponent(`openstack_ha:server_cpu_cores{server="${id}"} > 0`);
  const headers = { Authorization: `Basic ${btoa(`${username}:${password}`)}` };
  await until(
    "the server's metrics",
    async () =>
      (await (await fetch(`${url}../api/v1/query?query=${query}`, { headers })).text()).includes(
        id,
      ),
    300,
  );
  const browser = await launchBrowser({ ...site.lab.cloud.tls });
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  const errors: unknown[] = [];
  page.on("pageerror", (error) => errors.push(error));
  await page.authenticate({ username, password });
  await page.goto(url, { waitUntil: "networkidle0" });
  await page.screenshot({
    path: `${path.join(cloudFolder(site.stack), "overview")}.png`,
    fullPage: true,
  });
  t.true((await page.$$("section")).length > 10);
  t.deepEqual(await page.$$("section:not(:has(canvas))"), []);
  await page.goto(`${url}#HostDown`);
  await page.waitForSelector("details[open] #HostDown");
  t.deepEqual(errors, []);
});

const { cloud } = site.lab;

for (const { name, frontends = [] } of servicesIn(cloud).filter(({ name }) => PAGES.includes(name)))
  test.serial(`${name}: a tenant and a stranger see nothing`, async (t) => {
    const { api, name: user, password } = await member();
    const logins = [
      {},
      { "X-Auth-Token": api.header },
      { Authorization: `Basic ${btoa(`${user}:${password}`)}` },
    ];
    for (const { port } of frontends)
      for (const headers of logins)
        for (const method of ["GET", "POST"]) {
          const url = vipUrl(cloud, "public", port, "/api/v1/query?query=up");
          t.is((await fetch(url, { headers, method })).status, 401);
        }
  });

type Fault = [hosts: string[], cause: string, repair: string, summary: RegExp];
const stopped = (hosts: string[], unit: string, summary: RegExp): Fault => [
  hosts,
  `systemctl stop ${unit}`,
  `systemctl start ${unit}`,
  summary,
];

/** @param spare A controller without the internal VIP. The one that has it reads the result of the last backup from its own database. */
const faultsWith = (spare: string): Record<string, Fault> => ({
  ApiServerDown: stopped(["ctl2"], "placement-api", /^placement is down on ctl2/),
  ServiceDown: stopped(CONTROLLERS, "glance-api", /^glance answers on no controller/),
  CheckFails: stopped(
    ["ctl1"],
    "nova-scheduler",
    /^nova on ctl1 is not healthy: nova-scheduler.service is/,
  ),
  CephOsdDown: stopped(["ctl3"], "ceph-osd.target", /^osd\.\d is down/),
  CephMonitorDown: stopped(["ctl3"], "ceph-mon.target", /^mon.ctl3 /),
  // The others have to send all these alerts.
  MetricsMissing: stopped(["ctl1"], "prometheus prometheus-alertmanager", /prometheus on ctl1/),
  BackupFails: [
    [OUTSIDE.name],
    "chmod 0 ~vault/cloud",
    "chmod 700 ~vault/cloud",
    /the last backup failed on ctl\d/,
  ],
  JobFailed: [
    [OUTSIDE.name],
    "echo '/missing {' >/etc/logrotate.d/broken; ! systemctl start logrotate",
    "rm /etc/logrotate.d/broken; systemctl start logrotate",
    /logrotate.service failed/,
  ],
  RabbitAlarm: [
    ["ctl2"],
    "rabbitmqctl set_vm_memory_high_watermark absolute 1MB",
    "systemctl restart rabbitmq-server",
    /on ctl2/,
  ],
  DatabaseMemberDown: [
    [spare],
    `crm_resource -r galera-clone --ban --node ${spare}`,
    "crm_resource -r galera-clone --clear",
    new RegExp(`on ${spare}`),
  ],
});

test.serial("each of eleven faults reaches the receiver", async (t) => {
  const holder = await site.on("ctl1", "crm_resource -r vip-internal --locate --quiet");
  const faults = faultsWith(CONTROLLERS.findLast((host) => host !== holder)!);
  const begun = Date.now();
  // Instance HA would switch the host on again before any alert.
  for (const host of CONTROLLERS) await site.on(host, "systemctl stop openstack-ha-instances");
  for (const [name, [hosts, cause]] of Object.entries(faults)) {
    for (const host of hosts) await site.on(host, cause);
    if (name === "BackupFails") t.is(await site.cloud("backup"), 1);
  }
  await power(site.lab, "off", "cmp1");
  t.teardown(async () => {
    for (const [hosts, , repair] of Object.values(faults).reverse())
      for (const host of hosts) await site.on(host, repair);
    await power(site.lab, "on", "cmp1");
    await until("cmp1", async () => (await site.on("cmp1", "echo on")) === "on", 120);
    for (const host of CONTROLLERS) await site.on(host, "systemctl start openstack-ha-instances");
    await untilRecovered();
  });
  const expected = [
    ["HostDown", /^cmp1 /] as const,
    ...Object.entries(faults).map(([name, fault]) => [name, fault[3]] as const),
  ];
  for (const [name, summary] of expected) {
    const find = () =>
      received.find(
        ({ annotations, labels }) =>
          labels.alertname === name && summary.test(annotations.summary!),
      );
    await until(name, () => find() !== undefined, 900);
    const { annotations, at } = find()!;
    t.log(`${name} after ${Math.round((at - begun) / 1000)} s: ${annotations.summary!}`);
    t.true(annotations.runbook_url!.endsWith(`/user/#${name}`));
  }
});
