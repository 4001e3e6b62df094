import test from "ava";
import { Journal } from "../../components/core/journal";
import { removedServices, stopContent } from "../../components/core/removal";
import { parsedCloud } from "../fixtures/config/fixtures";
import { development } from "./support/clouds";

// What the options of compute hosts make of the plan.

test("instance HA that is switched off stops where it was deployed, and nowhere else", (t) => {
  const stops = (enabled: boolean, ...deployed: string[]): unknown[] => {
    const cloud = parsedCloud({ ...development.options, instanceHa: { enabled } }, "dev");
    const resources = deployed.map((name) => ({ urn: `urn::${name}`, type: "step" }));
    const journal = new Journal({ resources, pending: [] });
    return removedServices({ cloud, journal }).map((each) => stopContent(each).params?.units);
  };
  t.deepEqual(stops(false, "instance-ha-install-ctl1"), [["openstack-ha-instances.service"]]);
  t.deepEqual(stops(true, "instance-ha-install-ctl1"), []);
  t.deepEqual(stops(false), []);
});
