import * as path from "node:path";
import test from "ava";
import { imagesOf, MARK, volumesOf } from "../../cli/import/api";
import { cloudFolder } from "../../components/util/paths";
import { readNote, writeNote } from "../sites/support/site";
import { removeProject } from "../support/import";
import { imported, newProject } from "./support/import";
import { site } from "./support/lab";

// A project with a server and a volume is exported, deleted and imported, and answers with its data.

test.serial(
  "a project moves through files, and its server answers at its addresses with its data",
  async (t) => {
    const { at, guests, name } = await newProject(t, "moving");
    const server = await guests.boot("web");
    const volume = await guests.volume("data");
    await guests.reached(server);
    const device = await guests.attach(server, volume);
    await guests.ssh(
      server.floating,
      `${writeNote(device)} && echo root | sudo tee /mnt/note && sync`,
    );
    const look = (): Promise<string> =>
      guests.ssh(
        server.floating,
        `cat /mnt/note /sys/class/net/e*/address; ip -4 -o address | grep -o 'inet [^ ]*'; ${readNote(device)}`,
      );
    const before = await look();
    t.regex(before, /^root\nfa:16:3e.*inet 192\.168\.99\..*kept$/s);

    process.env.OS_CLIENT_CONFIG_FILE = path.join(cloudFolder(site.stack), "clouds.yaml");
    await imported(
      t,
      `plan openstack:${site.stack} --project ${name} --stop-by-nova --output ${at("import.yaml")}`,
    );
    await imported(t, `export ${at("import.yaml")} ${at("saved")} --yes`);
    const api = await site.admin();
    const left = [
      ...(await volumesOf(api, api.projectId)),
      ...(await imagesOf(api, api.projectId)),
    ];
    t.deepEqual(
      left.filter((each) => each.name?.startsWith(MARK)),
      [],
    );
    await removeProject(api, name);

    t.regex(
      await imported(t, `run ${at("saved/plan.yaml")} --yes`),
      /^moving \(a new project\): 1 server/m,
    );
    await guests.reached(server);
    t.is(await look(), before);
    t.regex(await imported(t, `run ${at("saved/plan.yaml")} --yes`), /^moving: 0 servers/m);
  },
);
