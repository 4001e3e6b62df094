import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { scriptFile } from "../../components/core/document";
import { Image } from "../unit/support/image";

test("nova-compute drops the requests for a server that has left, and no others", async (t) => {
  const image = await Image.open("compute");
  t.teardown(() => {
    image.close();
  });
  image.must("cat >/tmp/program.py", scriptFile("nova-compute/nova-compute.py"));
  for (const name of ["ceph_snapshots.py", "live_copies.py"])
    image.must(`cat >/tmp/${name}`, scriptFile(`nova-compute/${name}`));
  const said = image.must(
    "PYTHONPATH=/tmp python3 - /tmp/program.py",
    fs.readFileSync(path.join(__dirname, "old_requests.py"), "utf8"),
  );
  t.deepEqual(
    said.match(/(?<=^reached: ).*/gm),
    ["stop", "shelve", "shelve_offload", "rescue", "start"].map((name) => `${name}_instance here`),
  );
});
