import test from "ava";
import type { Json } from "../../components/access/openstack";
import { Site, smallSite } from "./support/site";

// One cloud with the layouts that sites bring along from kolla-ansible. The tests run in order.

const site = new Site("movedtest", {
  ...smallSite("10.91"),
  ceph: { enabled: false },
  physicalNetworks: [{ name: "lan", tenantVlans: "200-200,300-300" }],
});

test.after.always(() => site.dispose());

test.serial("the cloud is healthy", async (t) => {
  t.is(await site.up(), 0);
});

test.serial("projects get the VLANs of both ranges, and then tunnels", async (t) => {
  const api = await site.admin();
  t.teardown(() =>
    api.removeAll("network", "/v2.0/networks", "networks", ({ name }) => name === "ranges"),
  );
  for (let i = 0; i < 3; i++)
    await api.post("network", "/v2.0/networks", "network", { network: { name: "ranges" } });
  const all = await api.get<Json[]>("network", "/v2.0/networks", "networks");
  const ofKind = (kind: string): unknown[] =>
    all
      .filter((each) => each["provider:network_type"] === kind)
      .map((each) => each["provider:segmentation_id"]);
  t.deepEqual(ofKind("vlan").sort(), [200, 300]);
  t.not(ofKind("geneve").length, 0);
});

test.serial("nothing has drifted", async (t) => {
  t.is(await site.cloud("drift"), 0);
});
