import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { dropInPath } from "../../components/util/render";
import { development } from "../unit/support/clouds";
import type { Image } from "../unit/support/image";
import { planOf } from "../unit/support/plan";
import { plannedImage } from "./support/planned";

const APPLICATION = `import contextlib, io, runpy, sys

def application(_, start):
    sys.argv = ["", "/tmp/peer.pem"]
    with contextlib.redirect_stdout(io.StringIO()) as said:
        try:
            runpy.run_path("/tmp/program.py")
        except OSError as error:
            print(repr(error))
    start("200 OK", [])
    return [said.getvalue().encode()]
`;

const APACHE = `Include /etc/apache2/mods-available/mpm_event.load
Include /etc/apache2/mods-available/authz_core.load
Include /etc/apache2/mods-available/wsgi.load
ServerName test
User www-data
Group www-data
ErrorLog /tmp/error.log
WSGISocketPrefix /tmp/wsgi
WSGIDaemonProcess test
WSGIScriptAlias / /tmp/application.py process-group=test application-group=%{GLOBAL}
`;

let image: Image;

const environmentOf = (unit: string) =>
  /^Environment=(PYTHONPATH=.*)$/m.exec(image.read(dropInPath(unit)))?.[1] ?? "";

test.before(async () => {
  image = await plannedImage(await planOf(development.options), "ctl1");
  const program = fs.readFileSync(path.join(__dirname, "support/two_connections.py"), "utf8");
  image.must("cat >/tmp/program.py", program);
  image.must("openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=peer -keyout - >/tmp/peer.pem");
});

test.after.always(() => {
  (image as Image | undefined)?.close();
});

test("a daemon's broken TLS connection breaks no other", (t) => {
  for (const threads of ["native", "eventlet"]) {
    const command = `/opt/openstack/*/bin/python3 -W ignore /tmp/program.py /tmp/peer.pem ${threads}`;
    // When Debian's Python passes this, the patch tls_errors can go.
    t.regex(image.run(command).output, /BrokenPipeError/, threads);
    t.is(image.must(`${environmentOf("nova-api")} ${command}`), "answer\n", threads);
  }
});

test("the dashboard's broken TLS connection breaks no other", (t) => {
  image.must("cat >/tmp/application.py", APPLICATION);
  image.must("cat >/tmp/apache.conf", APACHE);
  const answer = (port: number, environment: string) =>
    image.must(
      `${environment} apache2 -f /tmp/apache.conf -c 'Listen 127.0.0.1:${port}' -c 'PidFile /tmp/${port}.pid' &&
      curl --silent --show-error --max-time 100 127.0.0.1:${port}`,
    );
  t.regex(answer(8001, ""), /BrokenPipeError/);
  t.is(answer(8002, environmentOf("apache2")), "answer\n");
});
