import test from "ava";
import { PACKAGE } from "../../components/util/paths";
import { hostOf, readNote, writeNote } from "../sites/support/site";
import { moveTo } from "../support/kept";
import { power, printed, run } from "../support/lab";
import { address, site, until, untilRecovered } from "./support/lab";
import { guests, inServer, launch, member, newImage, servers } from "./support/tenant";

// What a member notices when hosts lose power.

test.serial("one controller imports the image that another has received", async (t) => {
  const { api } = await member();
  const image = `/v2/images/${await newImage("staged")}`;
  const curl = (id: number, to: string, options: string): Promise<string> =>
    site.on(
      "ctl1",
      `curl -fsS --header @- https://${address("management", id)}:19292${to} ${options}`,
      `X-Auth-Token: ${api.header}`,
    );
  await curl(
    11,
    `${image}/stage`,
    "--upload-file /usr/bin/bash --header Content-Type:application/octet-stream",
  );
  await curl(12, `${image}/import`, `--json '{"method": {"name": "glance-direct"}}'`);
  t.truthy(await (await member()).when("image", image, "active"));
});

test.serial("no server or volume is stuck after a controller's power cut", async (t) => {
  const row = await run(
    "node",
    [
      "--require",
      require.resolve("tsx/cjs"),
      `${PACKAGE}/bench/faults.ts`,
      "--only",
      "volumes are created",
    ],
    7200,
  );
  t.log(row);
  t.regex(row, /servers ready, \d+ in error, 0 stuck.* volumes ready, \d+ in error, 0 stuck/);
});

test.serial(
  "the server of launch keeps a file when its host loses power, and another its encrypted volume",
  async (t) => {
    const [web, admin] = [await launch(), await site.admin()];
    t.teardown(() => printed("launch web --delete"));
    await web.ssh("echo kept >file && sync");
    const host = "cmp1";
    const [[a], all] = [await servers(), await guests()];
    const device = await all.attach(a, await all.volume("secret", "encrypted"));
    await inServer(a, writeNote(device));
    for (const each of [web, a]) await moveTo(site, each, host);
    await power(site.lab, "off", host);
    await until("an evacuation", async () => (await hostOf(admin, web)) !== host, 600);
    await web.back();
    t.is(await web.ssh("cat file"), "kept\n");
    await all.reached(a);
    t.not(await hostOf(admin, a), host);
    t.is(await inServer(a, readNote(device)), "kept");
    await untilRecovered();
  },
);
