import test from "ava";
import type { Thing } from "../../components/access/openstack";
import { readNote, writeNote } from "../sites/support/site";
import { printed } from "../support/lab";
import { onControllers, site, until } from "./support/lab";
import { guests, inServer, member, onHost, servers } from "./support/tenant";

// A member deletes a server and an encrypted volume, and the operator brings their data back.

const volumes = async (): Promise<Thing[]> =>
  (await member()).api.get("volumev3", "/volumes", "volumes");
const inCeph = (): Promise<string> => onHost("rbd ls vms; rbd ls volumes");

test.serial(
  "a deleted server's disk and an encrypted volume come back with their data",
  async (t) => {
    const [[a, b], all, me] = [await servers(), await guests(), await member()];
    const secret = await all.volume("secret", "encrypted");
    await inServer(a, `${writeNote("/dev/vda")}; ${writeNote(await all.attach(a, secret))}`);
    await all.remove(a.name);
    await all.volumeIs(secret, "available");
    await me.api.removeAll("volumev3", "/volumes", "volumes", () => true);
    t.regex(await printed(`undelete --project ${me.name}`), /my-a-root.*\n.*my-secret/);

    const said = await printed(`undelete my-a my-secret --project ${me.name}`);
    t.is(await printed(`undelete my-a my-secret --project ${me.name}`), said);
    t.deepEqual((await volumes()).map(({ name }) => name).sort(), ["my-a-root", "my-secret"]);
    for (const { id } of await volumes())
      t.is(await inServer(b, readNote(await all.attach(b, id))), "kept");
  },
);

test.serial("after the project has opted out, Ceph keeps nothing of it", async (t) => {
  const [[a, b], me] = [await servers(), await member()];
  const ids = new RegExp([a, b, ...(await volumes())].map(({ id }) => id).join("|"));
  await (await guests()).clear();
  t.regex(await inCeph(), ids);
  await (
    await site.admin()
  ).ask("PATCH", "identity", `/projects/${me.api.projectId}`, { project: { keep_deleted: "no" } });
  await until("no deleted disk", async () => {
    await onControllers("systemctl start openstack-job-undelete.service");
    return !ids.test(await inCeph());
  });
});
