import test from "ava";
import { site } from "./support/lab";

// All of Tempest's smoke tests.

test.serial("Tempest's tests pass, through the public VIP", async (t) => {
  t.is(await site.cloud("verify"), 0);
});
