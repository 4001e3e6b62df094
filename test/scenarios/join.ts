import test from "ava";
import { keptServer, tenant } from "../support/kept";
import { addedHost } from "./runner/needs";
import { fencingHistory, members } from "./support/controllers";
import { hosts, site } from "./support/lab";

// Three controllers become five.

test.serial("two controllers join a cloud with servers", async (t) => {
  const guests = await tenant(site);
  const { floating } = await keptServer(site, guests);
  const bootId = (): Promise<string> => guests.ssh(floating, "cat /proc/sys/kernel/random/boot_id");
  const [before, history] = [await bootId(), await fencingHistory()];
  t.is(await site.up({ hosts: [...hosts(), addedHost("ctl4"), addedHost("ctl5")] }), 0);
  t.is(await bootId(), before);
  t.deepEqual(await members(), Array(6).fill("5"));
  t.is(await fencingHistory(), history);
  t.is(
    await site.on("ctl5", "rabbitmqctl eval 'application:get_env(rabbit, quorum_cluster_size).'"),
    "{ok,5}",
  );
});
