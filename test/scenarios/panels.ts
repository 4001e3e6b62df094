import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import type { Page } from "puppeteer-core";
import type { Json } from "../../components/access/openstack";
import { cloudFolder } from "../../components/core/paths";
import { dashboardUrl } from "../../components/core/url";
import { launchBrowser, logIn } from "../cloud/dashboard";
import { need, site, until, withPrivateCa, withServices } from "./support/lab";
import { ADDED, member } from "./support/tenant";

// Each service's page of the dashboard, and an upload there. Adds all optional services, and a private CA at the public VIP.

test.before(async () =>
  need({ ...withServices("barbican", "heat", ...ADDED), ...(await withPrivateCa()) }),
);

async function loggedIn(t: ExecutionContext): Promise<Page> {
  const { cloud } = site.lab;
  const browser = await launchBrowser({ certificate: cloud.tls!.certificate });
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  const { name: user, password } = await member();
  await logIn(page, { url: dashboardUrl(cloud), user, password, domain: "Default" });
  return page;
}

const open = (page: Page, panel: string): Promise<unknown> =>
  page.goto(`${dashboardUrl(site.lab.cloud)}project/${panel}`, { waitUntil: "networkidle0" });

const PANELS = {
  backups: "Volume Backups",
  containers: "Container",
  dnszones: "Create Zone",
  load_balancer: "Create Load Balancer",
  shares: "Create Share",
  stacks: "Launch Stack",
  trunks: "Create Trunk",
};

test.serial("each service has its page, without an error", async (t) => {
  const page = await loggedIn(t);
  const failed: string[] = [];
  page.on("response", (answer) => answer.status() >= 400 && failed.push(answer.url()));
  for (const [panel, text] of Object.entries(PANELS)) {
    await open(page, panel);
    await page.screenshot({ path: path.join(cloudFolder(site.stack), `${panel}.png`) });
    const shown = String(await page.evaluate("document.body.innerText"));
    if (!shown.includes(text) || /Error:|Unable to/.test(shown)) failed.push(`${panel}: ${shown}`);
  }
  t.deepEqual(failed, []);
});

test.serial("the form for a load balancer offers OVN's algorithm", async (t) => {
  const page = await loggedIn(t);
  await open(page, "load_balancer");
  await page.locator("button ::-p-text(Create Load Balancer)").click();
  t.truthy(await page.waitForSelector("option[label=SOURCE_IP_PORT]"));
  t.is(await page.$("option[label=ROUND_ROBIN]"), null);
});

test.serial("an image of 1030 MiB goes straight to Glance", async (t) => {
  const [page, { api }] = [await loggedIn(t), await member()];
  const [file, size] = [path.join(cloudFolder(site.stack), "large.raw"), 1030 * 2 ** 20];
  fs.writeFileSync(file, "");
  fs.truncateSync(file, size);
  const uploads: string[] = [];
  page.on(
    "request",
    (request) => request.url().endsWith("/file") && uploads.push(new URL(request.url()).origin),
  );
  await open(page, "images");
  await page.locator("button ::-p-text(Create Image)").click();
  await page.locator("#imageForm-name").fill("large");
  await (await page.$("input[type=file]"))!.uploadFile(file);
  await page.select("#imageForm-format", "string:raw");
  await page.locator(".modal-footer button.finish").click();
  const image = async (): Promise<Json> => ({
    ...(await api.offered("image", "/v2/images", "images", "large")),
  });
  await until("an active image", async () => (await image()).status === "active", 240);
  t.like(await image(), { size });
  t.deepEqual([...new Set(uploads)], [api.endpoint("image")]);
});
