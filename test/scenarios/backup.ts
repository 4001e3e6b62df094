import test from "ava";
import { printed } from "../support/lab";
import { site, until } from "./support/lab";

// A backup proves itself, and hosts agree on the time.

test.serial("a backup proves itself, and status says so", async (t) => {
  t.is(await site.cloud("backup"), 0);
  t.is(await site.cloud("backup", "--check"), 0);
  t.regex(
    await printed("status"),
    /^Last good backup: \d+ min ago\. Restored and checked: \d+ min ago\.$/m,
  );
  t.regex(await printed("backup --list"), /UTC +state\n.*UTC +control plane +2026\.1/);
});

test.serial("compute hosts get the time from a controller", async (t) => {
  await t.notThrowsAsync(
    until(
      "a source of time",
      async () => /^\^,\*,10\.\d+\.0\.1\d,/m.test(await site.on("cmp1", "chronyc -c sources")),
      900,
    ),
  );
});
