import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { PYTHON_PATH } from "../../components/core/document";
import { runnerScript } from "../../components/hosts/runner";
import { Image } from "../unit/support/image";

test("nova-compute drops the requests for a server that has left, and no others", async (t) => {
  const image = await Image.open("controller-compute-network-storage");
  t.teardown(() => {
    image.close();
  });
  image.must("sh -s", runnerScript());
  const said = image.must(
    `PYTHONPATH=${PYTHON_PATH} OPENSTACK_HA_PATCHES=nova-compute python3 -`,
    fs.readFileSync(path.join(__dirname, "old_requests.py"), "utf8"),
  );
  t.deepEqual(
    said.match(/(?<=^reached: ).*/gm),
    ["stop", "shelve", "shelve_offload", "rescue", "start"].map((name) => `${name}_instance here`),
  );
});
