import test from "ava";
import { keptServer, tenant } from "../support/kept";
import { site, until } from "./support/lab";

// A snapshot of a server becomes an image.

test.serial("a snapshot of a server becomes an image", async (t) => {
  const [api, guests] = [await site.admin(), await tenant(site)];
  const { id } = await keptServer(site, guests);
  const made = await api.ask("POST", "compute", `/servers/${id}/action`, {
    createImage: { name: "copy" },
  });
  await guests.isActive(id);
  const image = `/v2/images/${String(made.image_id)}`;
  // Glance adds the location in the background.
  const isActive = async (): Promise<boolean> =>
    (await api.ask("GET", "image", image)).status === "active";
  t.true(await until("an active image", isActive, 30));
  await api.remove("image", image);
});
