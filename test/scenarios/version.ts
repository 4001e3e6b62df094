import test from "ava";
import { site } from "./support/lab";

// A new cloud has the newest release, and TLS between its hosts.

test.serial("it has 2026.1 and TLS, and operators get the release's commands", async (t) => {
  t.like(site.lab.cloud, { release: "2026.1", security: { tls: "required" } });
  t.regex(await site.on("ctl1", "nova-manage --version 2>&1"), /^33\./m);
});
