import * as path from "node:path";
import test from "ava";
import { cloudFolder } from "../../components/util/paths";
import { dashboardUrl } from "../../components/core/url";
import { visit } from "../cloud/dashboard";
import { keptServer, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { site } from "./support/lab";

// The dashboard in a real browser: a login, a server, a logout.

test.serial(
  "the dashboard shows a server in a real browser, and lets nobody in after logout",
  async (t) => {
    const { name } = await keptServer(site, await tenant(site));
    const { cloud, outputs } = site.lab;
    t.true((await printed("dashboard")).includes(`password  ${outputs.adminPassword}\n`));
    await t.notThrowsAsync(
      visit({
        ...(cloud.tls && { certificate: cloud.tls.certificate }),
        domain: "Default",
        instance: name,
        password: outputs.adminPassword,
        pictures: [path.join(cloudFolder(site.stack), "horizon.png")],
        url: dashboardUrl(cloud),
        user: "admin",
      }),
    );
  },
);
