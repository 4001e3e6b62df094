import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { development } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { plannedImage, secretOf } from "./support/planned";

// The real HAProxy with its rendered file, before three servers that have two workers each.

test("a burst waits, an overload is refused at once, and a client that left causes no work", async (t) => {
  const plan = await planOf(development.options);
  const image = await plannedImage(plan, "ctl1");
  t.teardown(() => {
    image.close();
  });
  const addresses = ["10.77.3.10", "10.77.0.10", "10.77.0.12", "10.77.0.13"];
  for (const address of addresses) image.must(`ip address replace ${address}/32 dev lo`);
  for (const n of [2, 3])
    image.must(`cat >/tmp/10.77.0.1${n}.pem`, secretOf(plan, `ctl${n}`, `tls-controller-ctl${n}`));
  image.must("mkdir -p /run/haproxy; update-ca-certificates");
  const program = fs.readFileSync(path.join(__dirname, "support/overload.py"), "utf8");
  const [served, refused] = ["200 None", "503 5"];
  t.deepEqual(JSON.parse(image.must(`python3 - ${addresses.join(" ")}`, program)), {
    "at once": 2,
    left: 0,
    burst: { [served]: 106, [refused]: 20 },
    overload: { [served]: 12, [refused]: 24 },
    inside: served,
    afterwards: { [served]: 36 },
  });
});
