import test from "ava";
import { optionalServices } from "../../components/config/catalogue";
import { dashboardUrl } from "../../components/core/url";
import { visit } from "../cloud/dashboard";
import { committed } from "../cloud/support/scratch";
import { optionsOf } from "../fixtures/config/fixtures";
import { Site, tenant } from "../sites/support/site";

/** A new cloud of the newest release, with all services, on one controller. */

const site = new Site("newesttest", {
  ...optionsOf(committed("10.96.")),
  highAvailability: false,
  hosts: [
    { name: "ctl1", id: 11, roles: ["controller", "network", "storage"] },
    { name: "cmp1", id: 21, roles: ["compute"] },
  ],
  release: "2026.1",
  services: [...optionalServices],
});

test.after.always(() => site.dispose());

test.serial("deploy: it is healthy, and operators get the release's commands", async (t) => {
  t.is(await site.up(), 0);
  t.regex(await site.on("ctl1", "nova-manage --version 2>&1"), /^33\./m);
});

test.serial("dashboard: a browser shows a server", async (t) => {
  const { name } = await (await tenant(t, site)).guests.boot("seen");
  const { cloud, outputs } = site.lab;
  await t.notThrowsAsync(
    visit({
      domain: "Default",
      instance: name,
      password: outputs.adminPassword,
      pictures: [],
      url: dashboardUrl(cloud),
      user: "admin",
    }),
  );
});

test.serial("smoke: Tempest's tests pass", async (t) => {
  t.is(await site.cloud("verify"), 0);
});
