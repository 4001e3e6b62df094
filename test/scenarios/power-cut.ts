import test from "ava";
import { readNote, writeNote } from "../sites/support/site";
import { keptServer, tenant } from "../support/kept";
import { site } from "./support/lab";
import { cutVipHolder } from "./support/power";

// The host with the public VIP loses power. It is fenced once, and a server on another host keeps its volume.

test.serial(
  "a host with all roles loses power: the cloud is healthy again, and a volume works",
  async (t) => {
    const guests = await tenant(site);
    const server = await keptServer(site, guests);
    await cutVipHolder(t, server);
    t.is(await guests.ssh(server.floating, readNote("/dev/vdb")), "kept");
    await t.notThrowsAsync(guests.ssh(server.floating, writeNote("/dev/vdb")));
  },
);
