import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { older } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { plannedImage } from "./support/planned";

// The real HAProxy with its rendered file, before three servers that have two workers each.

test("a burst waits, an overload is refused at once, and a client that left causes no work", async (t) => {
  t.timeout(300_000);
  const image = await plannedImage(await planOf(older.options), "ctl1");
  t.teardown(() => {
    image.close();
  });
  const addresses = ["10.77.3.10", "10.77.0.10", "10.77.0.11", "10.77.0.12", "10.77.0.13"];
  for (const address of addresses) image.must(`ip address replace ${address}/32 dev lo`);
  image.must("mkdir -p /run/haproxy; haproxy -D -f /etc/haproxy/haproxy.cfg >/dev/null 2>&1");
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
