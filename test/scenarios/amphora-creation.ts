import test from "ava";
import { printed, seconds } from "../support/lab";
import { amphoraeOf, remove, settled } from "./support/amphora";
import { CONTROLLERS, onControllers, sql, until, untilRecovered } from "./support/lab";
import { guests, member } from "./support/tenant";

// A controller dies while it creates a load balancer.

test.serial("a controller dies while it creates a load balancer: nothing is stuck", async (t) => {
  const me = await member();
  await guests();
  const { id } = await me.openstack(
    "loadbalancer create --name lost --flavor amphora --vip-subnet-id my-subnet",
  );
  await until(
    "both servers",
    async () => (await amphoraeOf(id)).filter(({ host }) => host).length === 2,
    300,
  );
  const logs = await onControllers(
    `grep -c "Creating load balancer '${id}'" /var/log/octavia/octavia-worker.log || :`,
  );
  const began = Date.now();
  await printed(`lab power off ${CONTROLLERS[logs.indexOf("1")]!}`);
  await untilRecovered();
  t.is(await settled(id), "ERROR");
  t.log(`in ERROR after ${seconds(Date.now() - began)} s`);
  const left = (await amphoraeOf(id)).map(({ compute_id }) => `'${compute_id}'`).join();
  await remove(me, id);
  await until(
    "none of its servers",
    async () =>
      !(await sql(`SELECT 1 FROM nova.instances WHERE deleted = 0 AND uuid IN (${left})`)),
  );
});
