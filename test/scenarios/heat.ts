import test from "ava";
import { removeAndAddHeat } from "../cloud/removal";
import { site } from "./support/lab";
import { createStack } from "./support/stacks";

// Heat creates a stack, is removed, and comes back with its data.

test.serial("Heat creates a network, a server and a volume from a template", async (t) => {
  const types = ["Cinder::Volume", "Neutron::Net", "Neutron::Subnet", "Nova::Server"];
  t.deepEqual(
    await createStack(await site.admin()),
    types.map((type) => `OS::${type}`),
  );
});

test.serial("a removed service stops, and comes back with its data", async (t) => {
  await removeAndAddHeat(t, site.lab, site.config);
});
