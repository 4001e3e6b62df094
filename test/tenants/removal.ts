import test from "ava";
import { ADDED, onHost, site } from "./support/cloud";
import { bucket, share } from "./support/services";

test.serial("removal: the services stop, and come back with their data", async (t) => {
  const [hasObject, hasFile] = [await bucket("kept"), await share("kept")];
  t.is(await site.up({ services: ["barbican", "heat"] }), 0);
  t.notRegex(
    await onHost("ps -eo user:20,comm"),
    /cinder-backup|designate|manila|named|octavia|radosgw/,
  );
  t.true(await hasFile());
  t.is(await site.up({ services: ["barbican", "heat", ...ADDED] }), 0);
  t.true(await hasObject());
});
