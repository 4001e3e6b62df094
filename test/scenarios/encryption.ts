import test from "ava";
import { readNote, writeNote } from "../sites/support/site";
import { keptServer, tenant } from "../support/kept";
import { site } from "./support/lab";
import { cutVipHolder } from "./support/power";

// An encrypted volume has no clear text in Ceph, and outlives a controller's power cut.

test.serial("an encrypted volume is LUKS in Ceph, and readable after a power cut", async (t) => {
  const guests = await tenant(site);
  const server = await keptServer(site, guests);
  const volume = await guests.volume("encrypted", "encrypted");
  const device = await guests.attach(server, volume);
  t.teardown(() => guests.detach(server, volume));
  await guests.ssh(
    server.floating,
    `${writeNote(device)}; echo ${volume}-text | sudo dd of=${device} conv=fsync`,
  );
  t.is(await guests.ssh(server.floating, readNote(device)), "kept");

  const stored = `rbd --id cinder export volumes/volume-${volume} - 2>/dev/null`;
  t.is(await site.on("ctl1", `${stored} | head -c 4`), "LUKS");
  t.is(await site.on("ctl1", `${stored} | grep -cF ${volume}-text || true`), "0");

  await cutVipHolder(t, server);
  t.is(await guests.ssh(server.floating, readNote(device)), "kept");
});
