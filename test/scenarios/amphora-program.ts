import * as fs from "node:fs";
import test from "ava";
import { run } from "../support/lab";
import { answers, needAmphorae } from "./support/amphora";
import { site, until } from "./support/lab";

// examples/load-balancer.ts, as the site's program. Adds Barbican, Octavia and amphorae.

test.before(needAmphorae);

const CERTIFICATE =
  "req -x509 -newkey rsa:2048 -nodes -subj /CN=www.example.org -addext subjectAltName=DNS:www.example.org -keyout web.key -out web.crt";

const up = (): Promise<number | null> =>
  site.show("pulumi", "up", "--yes", "--skip-preview", "--stack", site.stack);

test.serial("the example's load balancer ends TLS, and sends /api to one server", async (t) => {
  const program = fs.readFileSync("index.ts", "utf8");
  t.teardown(async () => {
    fs.writeFileSync("index.ts", program);
    if ((await up()) !== 0) throw new Error("up didn't remove the load balancer, see above");
  });
  fs.copyFileSync("node_modules/openstack-ha/examples/load-balancer.ts", "index.ts");
  await run("openssl", CERTIFICATE.split(" "), 60);
  t.is(await up(), 0);
  const address = (await site.pulumi("stack", "output", "address")).stdout.trim();
  const web = { id: "", address, certificate: fs.readFileSync("web.crt", "utf8") };
  await until("both servers", async () => (await answers(web, "/")).join() === "a,b", 300);
  t.deepEqual(await answers(web, "/api/"), ["b"]);
  t.is((await site.pulumi("preview", "--expect-no-changes")).status, 0);
});
