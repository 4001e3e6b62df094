import test, { type ExecutionContext } from "ava";
import { underLoad } from "../support/kept";
import { NO_FAILURE } from "../support/load";
import { ADDED } from "./runner/catalogue";
import { onControllers, site } from "./support/lab";
import { bucket, share } from "./support/services";

// Five optional services are added under load, are removed, and come back with their data.

const STAYING = ["barbican", "heat"];
const SLOW_STOP = "/run/systemd/system/manila-share.service.d/slow-stop.conf";

/** No request to the other services fails, and their daemons don't restart. */
async function add(t: ExecutionContext): Promise<void> {
  const command =
    "pidof mariadbd ceph-mon ceph-osd ovn-controller; systemctl show -P MainPID keystone glance-api nova-conductor cinder-volume";
  const before = await onControllers(command);
  await underLoad(t, site, NO_FAILURE, async () => {
    t.is(await site.up({ services: [...STAYING, ...ADDED] }), 0);
  });
  t.deepEqual(await onControllers(command), before);
}

test.serial(
  "the services stop, and come back with their data, while the others answer",
  async (t) => {
    await add(t);
    const [hasObject, hasFile] = [await bucket("kept"), await share("kept")];
    const troubles = (): Promise<string[]> =>
      onControllers(
        "ps -o lstart= -p 1; cat /var/log/rabbitmq/*.log | grep -c 'login refused' || :",
      );
    const before = await troubles();
    // A slow stop is no reason to fence its host.
    await onControllers(
      `install -D -m 644 /dev/stdin ${SLOW_STOP} && systemctl daemon-reload`,
      "[Service]\nExecStop=/usr/bin/sleep 25\nTimeoutStopSec=60\n",
    );
    t.is(await site.upWithConsent({ services: STAYING }), 0);
    t.deepEqual(await troubles(), before);
    await onControllers(`rm ${SLOW_STOP} && systemctl daemon-reload`);
    t.notRegex(
      (await onControllers("ps -eo user:20,comm")).join(),
      /cinder-backup|designate|manila|named|octavia|radosgw/,
    );
    t.true(await hasFile());
    await add(t);
    t.true(await hasObject());
  },
);
