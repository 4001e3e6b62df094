import test from "ava";
import { keptServer, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { addedHost, inRooms } from "./runner/needs";
import { fencingHistory } from "./support/controllers";
import { hosts, site } from "./support/lab";

// Three controllers in three racks become two rooms with a witness.

test.serial("a cloud with a running server moves to two rooms", async (t) => {
  const guests = await tenant(site);
  const { floating } = await keptServer(site, guests);
  const bootId = (): Promise<string> => guests.ssh(floating, "cat /proc/sys/kernel/random/boot_id");
  const [before, history] = [await bootId(), await fencingHistory()];
  const all = inRooms([...hosts(), addedHost("west2"), addedHost("witness")]);
  t.is(await site.up({ hosts: all }), 0);
  t.is(await bootId(), before);
  t.is(await fencingHistory(), history);
  t.regex(await site.on("ctl1", "corosync-quorumtool -s"), /Total votes: +5\n[^]*Qdevice/);
  t.regex(await printed("drift"), /no drift/);
});

test.serial("each room has two copies of all data, and the witness no API", async (t) => {
  const copies = `{ ceph osd tree -f json; ceph pg ls -f json; } | jq -sc '
    (.[0].nodes | INDEX(.id)) as $all | [$all[] | select(.name == "rack_west").children[] | $all[tostring].children[]] as $west
    | [.[1].pg_stats[].up | [length, (. - $west | length)]] | unique'`;
  t.is(await site.on("ctl1", copies), "[[4,2]]");
  t.notRegex(await site.on("witness", "ps -eo comm"), /mariadbd|pacemaker|uwsgi|northd|ceph-osd/);
});
