import * as fs from "node:fs";
import * as path from "node:path";
import { stringify } from "yaml";
import { servicesIn } from "../../components/core/catalogue";
import { sortedJson } from "../../components/core/document";
import { plainAuthorities } from "../../components/guards/certificate";
import { grafanaDashboard } from "../../components/operations/prometheus/overview";
import {
  overviewUrl,
  ruleGroups,
  scrapeConfigs,
  scraperTls,
} from "../../components/operations/prometheus/rules";
import { plainSecret } from "../../components/secrets";
import { usesTls } from "../../components/core/tls-stages";
import type { Stack } from "../project/open";
import { announce } from "../terminal";
import { writePrivate, writeWhole } from "../../components/util/files";

const AUTHORITY = "authority.pem";
const SCRAPER = "scraper.pem";

export function run(stack: Stack, { export: folder }: { readonly export?: string }): void {
  const cloud = stack.cloud();
  announce(cloud);
  if (!cloud.monitoring.enabled)
    throw new Error("the cloud has no metrics. Fix: ./cloud config set monitoring.enabled true");
  if (folder === undefined) {
    if (!cloud.monitoring.prometheus)
      throw new Error(
        "the overview needs monitoring.prometheus. Fix: for your own, add --export FOLDER",
      );
    console.log(`address   ${overviewUrl(cloud)}
user      admin
password  ${plainSecret(cloud, stack.secrets(), "monitoring")}`);
    return;
  }
  const services = servicesIn(cloud);
  const files = {
    "scrape.yml": stringify(scrapeConfigs(cloud, services, scraperTls(cloud, SCRAPER, AUTHORITY))),
    ...(usesTls(cloud) && {
      [AUTHORITY]: plainAuthorities(cloud, stack.secrets(), "hosts"),
      [SCRAPER]: plainSecret(cloud, stack.secrets(), "tls-scraper"),
    }),
    "alerts.yml": stringify(ruleGroups(cloud, services)),
    "grafana.json": sortedJson(grafanaDashboard(cloud, services)),
  };
  fs.mkdirSync(folder, { recursive: true });
  for (const [name, text] of Object.entries(files)) {
    (name === SCRAPER ? writePrivate : writeWhole)(path.join(folder, name), text);
    console.log(`wrote ${path.join(folder, name)}`);
  }
}
