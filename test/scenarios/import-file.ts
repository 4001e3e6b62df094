import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { pipeline } from "node:stream/promises";
import test from "ava";
import { imagesOf, volumesOf } from "../../cli/import/api";
import { writePlan } from "../../cli/import/plan";
import { TEST_IMAGE } from "../../components/config/images";
import { converted, MIB, rawDisk } from "../import/support/world";
import { readNote } from "../sites/support/site";
import { run } from "../support/lab";
import { killImport } from "../support/import";
import { ADDRESS, imported, newProject, planServer } from "./support/import";
import { CONTROLLERS, site } from "./support/lab";

// Disk files become a server, although the import is killed halfway. Another one goes through Glance.

const checksum = async (file: string): Promise<string> =>
  (await run("md5sum", [file], 300)).slice(0, 32);

test.serial("a killed import goes on, and its volumes have the files' bytes", async (t) => {
  const place = await newProject(t, "from-files");
  const { at, guests, member, name } = place;
  const image = await member.offered("image", "/v2/images", "images", TEST_IMAGE);
  await pipeline(await member.imageData(image!.id, {}), fs.createWriteStream(at("system.raw")));
  const raw = rawDisk(at("data.raw"), 640, [0, 255, 256, 300, 400, 520, 639]);
  const handle = fs.openSync(raw, "r+");
  fs.writeSync(handle, "kept", 500 * MIB);
  fs.closeSync(handle);
  const disks = [
    converted(at("system.raw"), at("web.qcow2"), "qcow2"),
    converted(raw, at("data.vhdx"), "vhdx"),
  ];
  const { file, floating } = await planServer(t, place, disks, 192, {});

  await killImport(file, /web-1: copied 0\.25 GiB/);
  t.regex(await imported(t, `run ${file} --yes`), /^web-1: kept .* of an earlier copy$/m);

  const rbd = async (volume: string, command: string): Promise<string> => {
    const { id } = (await volumesOf(await site.admin(), member.projectId)).find(
      (each) => each.name === volume,
    )!;
    return site.on(
      CONTROLLERS[0]!,
      `rbd --id cinder ${command.replace("IMAGE", `volumes/volume-${id}`)}`,
    );
  };
  t.is(
    (await rbd("web-1", `export --no-progress IMAGE - | head -c ${640 * MIB} | md5sum`)).slice(
      0,
      32,
    ),
    await checksum(raw),
  );
  t.true(
    Number(await rbd("web-1", "du IMAGE --format json | jq .images[0].used_size")) <= 64 * MIB,
    "empty blocks are not copied",
  );
  await guests.reached({ id: "", name: "web", floating });
  t.is(await guests.ssh(floating, readNote("/dev/vdb")), "kept");
  t.true((await guests.ssh(floating, "ip -4 address")).includes(`inet ${ADDRESS}/`));

  fs.writeFileSync(at("small.raw"), randomBytes(MIB).fill(0, 0, 512));
  const volumes = [
    { id: "small", name: "small", sizeGiB: 1, from: { file: "small.raw", format: "raw" } },
  ] as const;
  writePlan(at("small.yaml"), { source: { kind: "files" }, projects: [{ name, volumes }] });
  t.regex(
    await imported(t, `run ${at("small.yaml")} --yes --through-glance`),
    /^small: uploading$/m,
  );
  t.is(
    (await rbd("small", `export --no-progress IMAGE - | head -c ${MIB} | md5sum`)).slice(0, 32),
    await checksum(at("small.raw")),
  );
  t.deepEqual(await imagesOf(await site.admin(), member.projectId), []);
});
