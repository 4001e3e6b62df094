import test from "ava";
import type { Thing } from "../../components/access/openstack";
import { hostOf } from "../sites/support/site";
import { ZONE } from "./runner/catalogue";
import { site } from "./support/lab";
import { beside, guests, member } from "./support/tenant";

// A member's clients name an availability zone wherever they can.

test.serial("a server in a zone gets a volume that names that zone", async (t) => {
  const [me, all] = [await member(), await guests()];
  const server = await me.api.post<Thing>("compute", "/servers", "server", {
    server: { ...(await all.request("zoned")), availability_zone: ZONE },
  });
  await all.isActive(server.id);
  t.is(await hostOf(await site.admin(), server), "ctl3");
  const volume = await me.openstack(`volume create --availability-zone ${ZONE} --size 1 zoned`);
  await all.volumeIs(volume.id, "available");
  await me.shell("openstack server add volume zoned zoned");
  await all.volumeIs(volume.id, "in-use");
  t.true((await beside(server, `virsh domblklist ${server.id}`)).includes(volume.id));

  const snapshot = await me.openstack("volume snapshot create --force --volume zoned zoned");
  await me.when("volumev3", `/snapshots/${snapshot.id}`, "available");
  const copy = await me.openstack(
    `volume create --availability-zone ${ZONE} --snapshot zoned copy`,
  );
  await all.volumeIs(copy.id, "available");
});

test.serial("a network and a router take the zone as a hint", async (t) => {
  const me = await member();
  const hint = `--availability-zone-hint ${ZONE} zoned`;
  t.like(await me.openstack(`network create ${hint}`), { availability_zone_hints: [ZONE] });
  const router = await me.openstack(`router create --external-gateway external ${hint}`);
  t.like(router, { availability_zone_hints: [ZONE], status: "ACTIVE" });
  const gateways = await site.on(
    "ctl1",
    `ovn-nbctl --no-leader-only --bare --columns ha_chassis find HA_Chassis_Group name=neutron-${router.id}
    ovn-nbctl --no-leader-only --bare --columns gateway_chassis find Logical_Router_Port external_ids:'"neutron:router_name"'=neutron-${router.id}`,
  );
  t.is(gateways.match(/\S+/g)?.length, 3);
});
