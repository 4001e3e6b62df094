import test from "ava";
import { site } from "./support/lab";

// Tempest's smoke tests of Keystone, Glance and Cinder, and one that reboots a server with a volume.

const SHORT = "tempest\\.api\\.(identity|image|volume).*smoke|test_minimum_basic_scenario";
/** Without those that boot a server, and Keystone's administration. */
const QUICK = "tempest\\.api\\.(identity\\.v3|image|volume\\.(?!test_volumes_actions)).*smoke";

test.serial("Tempest's tests pass, through the public VIP", async (t) => {
  t.is(await site.cloud("verify", process.env.QUICK_TEMPEST === "1" ? QUICK : SHORT), 0);
});
