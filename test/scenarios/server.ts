import test from "ava";
import { Guests } from "../../components/access/guests";
import { readNote } from "../sites/support/site";
import { bootKeptServer, KEPT, tenant } from "../support/kept";
import { printed, run } from "../support/lab";
import { site, until } from "./support/lab";

// launch boots a server, which writes to a volume.

test.serial("launch boots a server, and prints a command that logs in", async (t) => {
  const guests = await tenant(site);
  if (await guests.find(KEPT)) await guests.remove(KEPT);
  await until("no server of an earlier run", async () => !(await guests.find(KEPT)), 120);

  const { floating, login } = await bootKeptServer(site);
  const unknownHost = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null";
  t.is(await run("ssh", `${unknownHost} ${login} id -un`.split(" "), 120), "debian\n");
  t.is(await guests.ssh(floating, readNote("/dev/vdb")), "kept", "it reads its volume");
});

test.serial(
  "Ceph keeps a deleted volume and its clones for a while, in whichever order they go, and then nothing",
  async (t) => {
    const api = await site.admin();
    const guests = new Guests(api, "cloned");
    const original = await guests.volume("original");
    const clones: string[] = [];
    for (const name of ["first", "second"]) {
      const volume = { name, size: 1, source_volid: original };
      clones.push(
        (await api.post<{ id: string }>("volumev3", "/volumes", "volume", { volume })).id,
      );
      await guests.volumeIs(clones.at(-1)!, "available");
    }
    const images = (): Promise<string> =>
      site.on("ctl1", "rbd ls -l volumes; rbd trash ls volumes");
    const order = [clones[0]!, original, clones[1]!];
    t.regex(await images(), /clone_snap/);
    for (const id of order) {
      await api.remove("volumev3", `/volumes/${id}`);
      const listed = () => api.get<{ id: string }[]>("volumev3", "/volumes", "volumes");
      await until("a deleted volume", async () => (await listed()).every((each) => each.id !== id));
    }
    t.regex(await printed("undelete"), /first.*\n.*cloned-original.*\n.*second/);
    await until("its deletion in the audit trail", async () =>
      /admin .* delete .*cloned-original/.test(await printed(`audit ${original}`)),
    );
    await site.on("ctl1", "openstack-ha-undelete empty");
    t.notRegex(await images(), new RegExp(order.join("|")));
  },
);
