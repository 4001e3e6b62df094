import test from "ava";
import { readNote } from "../sites/support/site";
import { bootKeptServer, KEPT, tenant } from "../support/kept";
import { run } from "../support/lab";
import { site, until } from "./support/lab";

// launch boots a server, which writes to a volume. It stays for the other scenarios.

test.serial("launch boots a server, and prints a command that logs in", async (t) => {
  const guests = await tenant(site);
  if (await guests.find(KEPT)) await guests.remove(KEPT);
  await until("no server of an earlier run", async () => !(await guests.find(KEPT)), 120);

  const { floating, login } = await bootKeptServer(site);
  const unknownHost = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null";
  t.is(await run("ssh", `${unknownHost} ${login} id -un`.split(" "), 120), "debian\n");
  t.is(await guests.ssh(floating, readNote("/dev/vdb")), "kept", "it reads its volume");
});
