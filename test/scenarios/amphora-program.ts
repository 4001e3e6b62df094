import * as fs from "node:fs";
import test from "ava";
import { run } from "../support/lab";
import { answers } from "./support/amphora";
import { site, until } from "./support/lab";
import { replaceProgram, up } from "./support/program";

// examples/load-balancer.ts, as the site's program.

const CERTIFICATE =
  "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=www.example.org -addext subjectAltName=DNS:www.example.org -keyout web.key -out web.crt";

test.serial("the example's load balancer ends TLS, and sends /api to one server", async (t) => {
  const example = fs.readFileSync("node_modules/openstack-ha/examples/load-balancer.ts", "utf8");
  replaceProgram(t, example, "the load balancer");
  await run("openssl", CERTIFICATE.split(" "), 60);
  t.is(await up(), 0);
  const address = (await site.pulumi("stack", "output", "address")).stdout.trim();
  const web = { id: "", address, certificate: fs.readFileSync("web.crt", "utf8") };
  await until("both servers", async () => (await answers(web, "/")).join() === "a,b", 300);
  t.deepEqual(await answers(web, "/api/"), ["b"]);
  t.is((await site.pulumi("preview", "--expect-no-changes")).status, 0);
});
