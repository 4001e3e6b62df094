import test from "ava";
import { optionalServices } from "../../components/config/catalogue";
import { BUILT_IN } from "../../components/services";
import { need, site, withServices } from "./support/lab";

// All of Tempest's smoke tests. Adds all optional services.

test.before(() => need(withServices(...optionalServices(BUILT_IN))));

test.serial("Tempest's tests pass, through the public VIP", async (t) => {
  t.is(await site.cloud("verify"), 0);
});
