import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Page } from "puppeteer-core";
import type { Json } from "../../components/access/openstack";
import { cloudFolder } from "../../components/util/paths";
import { dashboardUrl } from "../../components/core/url";
import { logIn } from "../cloud/dashboard";
import { balancerForm, loggedIn, newPage, open } from "./support/browser";
import { site, until } from "./support/lab";
import { member } from "./support/tenant";

// Each service's page of the dashboard, and an upload there.

/** The pages that lack their text, show an error, or ask for something in vain. */
async function broken(page: Page, panels: Readonly<Record<string, string>>): Promise<string[]> {
  const failed: string[] = [];
  page.on("response", (answer) => answer.status() >= 400 && failed.push(answer.url()));
  for (const [panel, text] of Object.entries(panels)) {
    await open(page, panel);
    const picture = `${panel.replaceAll("/", "-")}.png`;
    await page.screenshot({ path: path.join(cloudFolder(site.stack), picture) });
    const shown = String(await page.evaluate("document.body.innerText"));
    if (!shown.includes(text) || /Error:|Unable to/.test(shown)) failed.push(`${panel}: ${shown}`);
  }
  return failed;
}

const PANELS = {
  identity: "Projects",
  "identity/application_credentials": "Create Application Credential",
  project: "Limit Summary",
  "project/api_access": "Download OpenStack RC File",
  "project/backups": "Volume Backups",
  "project/containers": "Container",
  "project/dnszones": "Create Zone",
  "project/floating_ips": "Allocate IP",
  "project/instances": "Launch Instance",
  "project/key_pairs": "Create Key Pair",
  "project/load_balancer": "Create Load Balancer",
  "project/network_topology": "Create Router",
  "project/security_groups": "Create Security Group",
  "project/shares": "Create Share",
  "project/stacks": "Launch Stack",
  "project/trunks": "Create Trunk",
  "project/volumes": "Create Volume",
  "settings/password": "Change Password",
};

test.serial("a member of another domain has each page, without an error", async (t) => {
  t.deepEqual(await broken(await loggedIn(t), PANELS), []);
});

test.serial(
  "the form offers the domain Default, whose administrator sees the projects and users of others",
  async (t) => {
    const [page, { cloud, outputs }] = [await newPage(t), site.lab];
    await open(page, "auth/login/");
    t.is(await page.evaluate("document.querySelector('#id_domain').value"), "Default");
    const login = { domain: "Default", password: outputs.adminPassword, user: "admin" };
    await logIn(page, { ...login, url: dashboardUrl(cloud) });
    const buttons = { identity: "Create Project", "identity/users": "Create User" };
    t.deepEqual(await broken(page, buttons), []);
    const { name } = await member();
    t.deepEqual(await broken(page, { identity: name, "identity/users": name }), []);
  },
);

test.serial("the form for a load balancer offers OVN's algorithm", async (t) => {
  const page = await balancerForm(t);
  t.truthy(await page.waitForSelector("option[label=SOURCE_IP_PORT]"));
  t.is(await page.$("option[label=ROUND_ROBIN]"), null);
});

test.serial("an image of 1030 MiB goes straight to Glance", async (t) => {
  const [page, { api }] = [await loggedIn(t), await member()];
  const [file, size] = [path.join(cloudFolder(site.stack), "large.raw"), 1030 * 2 ** 20];
  fs.writeFileSync(file, "");
  fs.truncateSync(file, size);
  const uploads: string[] = [];
  const refused: string[] = [];
  page.on(
    "request",
    (request) => request.url().endsWith("/file") && uploads.push(new URL(request.url()).origin),
  );
  // The browser gives its reason only there.
  page.on("console", (line) => line.text().includes("CORS") && refused.push(line.text()));
  await open(page, "project/images");
  await page.locator("button ::-p-text(Create Image)").click();
  await page.locator("#imageForm-name").fill("large");
  await (await page.$("input[type=file]"))!.uploadFile(file);
  await page.select("#imageForm-format", "string:raw");
  await page.locator(".modal-footer button.finish").click();
  const image = async (): Promise<Json> => ({
    ...(await api.offered("image", "/v2/images", "images", "large")),
  });
  await until(
    "an active image",
    async () => refused.length > 0 || (await image()).status === "active",
    240,
  );
  t.deepEqual(refused, []);
  t.like(await image(), { size });
  t.deepEqual([...new Set(uploads)], [api.endpoint("image")]);
});
