import test from "ava";
import { remove } from "./support/amphora";
import { onControllers, site } from "./support/lab";
import { guests, member } from "./support/tenant";

// Amphorae are switched off, and on again.

const isOffered = async (): Promise<unknown> =>
  (await (await member()).openstack("loadbalancer flavor show amphora")).enabled;

test.serial("without the option, its daemons, port, image and flavor are gone", async (t) => {
  t.is(await site.upWithConsent({ "octavia.amphora": false }), 0);
  await (await member()).logInAgain();
  t.is(await isOffered(), false);
  const left = await onControllers("ps -eo args; ip -brief link; ss -uln");
  t.notRegex(left.join(), /octavia-health|octavia-worker|o-hm0|:5555/);
  t.deepEqual(await (await site.admin()).get("image", "/v2/images?tag=amphora", "images"), []);
  await guests();
  const { id } = await (
    await member()
  ).openstack("loadbalancer create --wait --vip-subnet-id my-subnet");
  await remove(await member(), id);
});

test.serial("with the option again, users can choose its flavor", async (t) => {
  t.is(await site.up({ "octavia.amphora": true }), 0);
  await (await member()).logInAgain();
  t.is(await isOffered(), true);
});
