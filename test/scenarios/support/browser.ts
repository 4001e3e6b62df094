import type { ExecutionContext } from "ava";
import type { Page } from "puppeteer-core";
import { dashboardUrl } from "../../../components/core/url";
import { launchBrowser, logIn } from "../../cloud/dashboard";
import { site } from "./lab";
import { member } from "./tenant";

/** The dashboard in a browser, which the end of the test closes. */

export async function newPage(t: ExecutionContext): Promise<Page> {
  const browser = await launchBrowser({ ...site.lab.cloud.tls });
  t.teardown(() => browser.close());
  const page = await browser.newPage();
  page.setDefaultTimeout(120_000);
  return page;
}

export async function loggedIn(t: ExecutionContext): Promise<Page> {
  const [page, { name: user, password }] = [await newPage(t), await member()];
  await logIn(page, { url: dashboardUrl(site.lab.cloud), user, password, domain: user });
  return page;
}

export const open = (page: Page, panel: string): Promise<unknown> =>
  page.goto(dashboardUrl(site.lab.cloud) + panel, { waitUntil: "networkidle0" });

/** A member's empty form for a new load balancer. */
export async function balancerForm(t: ExecutionContext): Promise<Page> {
  const page = await loggedIn(t);
  await open(page, "project/load_balancer");
  await page.locator("button ::-p-text(Create Load Balancer)").click();
  return page;
}
