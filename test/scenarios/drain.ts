import test from "ava";
import type { Json } from "../../components/access/openstack";
import { hostOf } from "../sites/support/site";
import { keptServer, moveTo, tenant } from "../support/kept";
import { printed } from "../support/lab";
import { site, sql, until, untilInService } from "./support/lab";

// ctl3 is drained of a running server, a stopped one and one in ERROR, and goes back into service.

test.serial(
  "each kind of server leaves a drained host, and the running one doesn't stop",
  async (t) => {
    const [api, guests] = [await site.admin(), await tenant(site)];
    const running = await keptServer(site, guests);
    const bootId = (): Promise<string> =>
      guests.ssh(running.floating, "cat /proc/sys/kernel/random/boot_id");
    const before = await bootId();
    const look = (id: string): Promise<Json> => api.get("compute", `/servers/${id}`, "server");
    const { flavor, image } = await look(running.id);
    const flavors = await api.get<Json[]>("compute", "/flavors", "flavors");
    const off = async (name: string): Promise<string> => {
      const server = {
        ...{ name, host: "ctl3", networks: "none", imageRef: (image as Json).id },
        flavorRef: flavors.find((each) => each.name === (flavor as Json).original_name)!.id,
      };
      const id = String(
        ((await api.ask("POST", "compute", "/servers", { server })).server as Json).id,
      );
      await guests.isActive(id);
      await site.on("ctl3", `virsh destroy ${id}`);
      await until(`${name} off`, async () => (await look(id)).status === "SHUTOFF", 300);
      return id;
    };
    t.teardown(() =>
      api.removeAll("compute", "/servers", "servers", ({ name = "" }) => name.startsWith("drain-")),
    );
    const [stopped, broken] = await Promise.all([
      off("drain-stopped"),
      off("drain-broken"),
      moveTo(site, running, "ctl3"),
    ]);
    await sql(`UPDATE nova.instances SET vm_state = 'error' WHERE uuid = '${broken}'`);

    await printed("host drain ctl3");
    t.is(await site.up(), 0);
    for (const id of [stopped, broken]) {
      const found = await look(id);
      t.is(found.status, "SHUTOFF");
      t.not(found["OS-EXT-SRV-ATTR:host"], "ctl3");
    }
    t.not(await hostOf(api, running), "ctl3");
    t.is(await bootId(), before);

    await printed("host activate ctl3");
    t.is(await site.up(), 0);
    await untilInService();
  },
);
