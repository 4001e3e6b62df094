import test from "ava";
import { need, onControllers, site, withServices } from "./support/lab";
import { ADDED } from "./support/tenant";
import { bucket, share } from "./support/services";

// Five optional services are removed, and come back with their data. Adds all optional services.

test.before(() => need(withServices("barbican", "heat", ...ADDED)));

test.serial("the services stop, and come back with their data", async (t) => {
  const [hasObject, hasFile] = [await bucket("kept"), await share("kept")];
  t.is(await site.up({ services: ["barbican", "heat"] }), 0);
  t.notRegex(
    (await onControllers("ps -eo user:20,comm")).join(),
    /cinder-backup|designate|manila|named|octavia|radosgw/,
  );
  t.true(await hasFile());
  t.is(await site.up({ services: ["barbican", "heat", ...ADDED] }), 0);
  t.true(await hasObject());
});
