import test from "ava";
import { KEPT, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { site, until } from "./support/lab";

// launch deletes its server.

test.serial("launch deletes its server, and its volume and network can be removed", async (t) => {
  const guests = await tenant(site);
  t.regex(await printed(`launch ${KEPT} --delete`), /^kept is deleted$/m);
  await until("no such server", async () => !(await guests.find(KEPT)), 120);
  await guests.clear();
});
