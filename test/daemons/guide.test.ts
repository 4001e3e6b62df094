import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { development, five } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { plannedImage } from "./support/planned";

test("a controller passes the Security Guide's checks, except those that SECURITY.md explains", async (t) => {
  const plan = await planOf(
    { ...development.options, tls: five.options.tls },
    { stack: five.stack },
  );
  const image = await plannedImage(plan, "ctl1");
  t.teardown(() => {
    image.close();
  });
  const printed = image.must(
    "/opt/openstack/*/bin/python3 -",
    fs.readFileSync(path.join(__dirname, "support/guide.py"), "utf8"),
  );
  const checks = Object.entries(JSON.parse(printed.trim().split("\n").at(-1)!) as object);
  t.is(checks.length, 40);
  t.deepEqual(
    checks.flatMap(([name, passes]) => (passes ? [] : name)),
    ["Identity-01", "Neutron-05"],
  );
});
