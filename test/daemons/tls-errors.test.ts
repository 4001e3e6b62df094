import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { development } from "../unit/support/clouds";
import { planOf } from "../unit/support/plan";
import { plannedImage } from "./support/planned";

test("a daemon's broken TLS connection breaks no other", async (t) => {
  const image = await plannedImage(await planOf(development.options), "ctl1");
  t.teardown(() => {
    image.close();
  });
  const dropIn = image.read("/etc/systemd/system/nova-api.service.d/openstack-ha.conf");
  const [, environment] = /^Environment=(PYTHONPATH=.*)$/m.exec(dropIn)!;
  const program = fs.readFileSync(path.join(__dirname, "support/two_connections.py"), "utf8");
  image.must("openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=peer -keyout - >/tmp/peer.pem");
  for (const threads of ["native", "eventlet"]) {
    const command = `python3 -W ignore - /tmp/peer.pem ${threads}`;
    // When Debian's Python passes this, sitecustomize.py can go.
    t.regex(image.run(command, program).output, /BrokenPipeError/, threads);
    t.is(image.must(`${environment!} ${command}`, program), "answer\n", threads);
  }
});
