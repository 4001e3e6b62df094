import test, { type ExecutionContext } from "ava";
import { underLoad } from "../support/kept";
import { NO_FAILURE } from "../support/load";
import { need, onControllers, optionalServicesOn, site, withServices } from "./support/lab";
import { ADDED } from "./support/tenant";
import { bucket, share } from "./support/services";

// Five optional services are added under load, are removed, and come back with their data. Adds all optional services.

test.before(() => need(withServices("barbican", "heat")));

/** No request to the other services fails, and their daemons don't restart. */
async function add(t: ExecutionContext): Promise<void> {
  const command =
    "pidof mariadbd ceph-mon ceph-osd ovn-controller; systemctl show -P MainPID keystone glance-api nova-conductor cinder-volume";
  const before = await onControllers(command);
  await underLoad(t, site, NO_FAILURE, async () => {
    t.is(await site.up(withServices(...ADDED)), 0);
  });
  t.deepEqual(await onControllers(command), before);
}

test.serial(
  "the services stop, and come back with their data, while the others answer",
  async (t) => {
    if (ADDED.some((name) => !optionalServicesOn().includes(name))) await add(t);
    const [hasObject, hasFile] = [await bucket("kept"), await share("kept")];
    t.is(await site.up({ services: ["barbican", "heat"] }), 0);
    t.notRegex(
      (await onControllers("ps -eo user:20,comm")).join(),
      /cinder-backup|designate|manila|named|octavia|radosgw/,
    );
    t.true(await hasFile());
    await add(t);
    t.true(await hasObject());
  },
);
