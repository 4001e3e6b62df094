import * as path from "node:path";
import test from "ava";
import { Guests } from "../../components/access/guests";
import type { Json } from "../../components/access/openstack";
import { cloudFolder } from "../../components/core/paths";
import { printed, run } from "../support/lab";
import { member, site } from "./support/cloud";

test.serial("images: up adds Debian, a given image and the flavors of SCS", async (t) => {
  const source = path.join(cloudFolder(site.stack), "my disk.qcow2");
  await run("qemu-img", ["create", "-f", "qcow2", source, "8M"], 20);
  const properties = {
    image_build_date: "2026-01-01",
    image_original_user: "me",
    os_distro: "mine",
    os_version: "1",
  };
  const image = {
    name: "My OS 1",
    source,
    checksum: await run("sha256sum", [source], 20),
    minDiskGiB: 1,
    minRamMiB: 64,
    properties,
  };
  t.is(await site.up({ content: { debianImage: true, images: [image], presets: ["scs"] } }), 0);
  const { api } = await member();
  t.like(await api.offered("image", "/v2/images", "images", image.name), {
    ...properties,
    disk_format: "raw",
    size: 8 * 2 ** 20,
  });
  const flavors = await api.get<Json[]>("compute", "/flavors/detail", "flavors");
  t.like(
    flavors.find(({ name }) => name === "SCS-2V-4-20s"),
    { vcpus: 2, ram: 4096, disk: 20 },
  );
  t.regex(await printed("preview"), /^0 changes$/m);
});

test.serial("images: the server of launch keeps a file when its power is cut", async (t) => {
  const floating = /^log in +ssh .*@(\S+)/m.exec(await printed("launch web"))![1]!;
  t.teardown(() => printed("launch web --delete"));
  const api = await site.admin();
  const all = new Guests(api, "launched", path.join(cloudFolder(site.stack), "servers"));
  const web = { ...(await all.find("web"))!, floating };
  t.regex(await all.ssh(floating, "echo kept >file && sudo sync && df -h --output=size /"), /20G/);
  await api.ask("POST", "compute", `/servers/${web.id}/action`, { reboot: { type: "HARD" } });
  await all.isActive(web.id);
  await all.reached(web);
  t.is(await all.ssh(floating, "cat file"), "kept\n");
});
