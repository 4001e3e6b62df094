import * as path from "node:path";
import test from "ava";
import type { Image } from "../unit/support/image";
import { filesOn, type RenderedFile } from "../unit/support/rendered";
import { newCloudWith } from "./support/new-cloud";
import { openImage } from "./support/planned";

// With the option `config`, a step shows the whole file to the service's validator. It has to know all of our own options.

const OPTIONAL = ["barbican", "designate", "heat", "manila", "octavia"];
const FILES = [
  ...[...OPTIONAL, "cinder", "glance-api", "neutron", "nova", "placement"].map(
    (name) => `${name}.conf`,
  ),
  "ml2_conf.ini",
  "neutron_ovn_metadata_agent.ini",
];

let files: RenderedFile[];
let image: Image;

test.before(async () => {
  const config = Object.fromEntries(FILES.map((name) => [name, { DEFAULT: { debug: true } }]));
  files = [...filesOn(await newCloudWith({ config, services: OPTIONAL }), "ctl1").values()];
  image = await openImage();
});

test.after.always(() => {
  (image as Image | undefined)?.close();
});

for (const name of FILES)
  test.serial(`${name} is accepted with a site's option`, (t) => {
    const { content, validate } = files.find((file) => path.basename(file.path) === name)!;
    const command = validate!.join(" ").replace("{}", "/tmp/file");
    const { output, status } = image.run(`cat >/tmp/file; ${command}`, content);
    t.is(status, 0, output);
  });
