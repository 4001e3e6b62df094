import { once } from "node:events";
import * as fs from "node:fs";
import * as tls from "node:tls";
import test from "ava";
import { type Json } from "../../components/access/openstack";
import { tenant } from "../support/kept";
import { printed, run } from "../support/lab";
import { apply, MACHINE, site, until } from "./support/lab";

// Logs reach a server, follow a request, and are rotated.

const AUTHORITY = `.cloud/${site.stack}/logs.pem`;

/** Of the server whose creation is logged. */
let id: string;

test.serial("a log server gets the lines of journals and files", async (t) => {
  const key = `${AUTHORITY}.key`;
  await run(
    "openssl",
    `req -x509 -newkey rsa:2048 -noenc -days 400 -subj /CN=${MACHINE} -keyout ${key} -out ${AUTHORITY}`.split(
      " ",
    ),
    60,
  );
  const programs = new Set<string>();
  const server = tls.createServer(
    { cert: fs.readFileSync(AUTHORITY), key: fs.readFileSync(key) },
    (socket) => {
      socket
        .unref()
        .on("error", () => socket.destroy())
        .on("data", (data: Buffer) => {
          for (const [, name] of data.toString().matchAll(/^<\d+>1 \S+ (\S+ \S+) /gm))
            programs.add(name!);
        });
    },
  );
  await once(server.listen(6514, MACHINE).unref(), "listening");
  t.teardown(() => apply({ logs: undefined }));
  t.is(await site.up({ logs: { server: MACHINE, authority: AUTHORITY } }), 0);

  const guests = await tenant(site);
  await guests.prepare();
  ({ id } = await guests.boot("logged", "cmp1"));
  await until(
    "lines of journals and files",
    () => ["cmp1 nova-compute", "ctl2 systemd"].every((each) => programs.has(each)),
    120,
  );
});

test.serial("logs --request follows the creation of a server to its host", async (t) => {
  t.teardown(async () => (await tenant(site)).remove("launched-logged"));
  const actions = await (
    await site.admin()
  ).get<Json[]>("compute", `/servers/${id}/os-instance-actions`, "instanceActions");
  const lines = await printed(
    `logs --request ${String(actions.find(({ action }) => action === "create")!.request_id)}`,
  );
  for (const each of [
    /ctl\d haproxy: .*POST \/v2.1\/servers/,
    /ctl\d placement-api: /,
    /cmp1 nova-compute: /,
  ])
    t.regex(lines, each);
});

test.serial("each service's log is rotated at its size", async (t) => {
  for (const host of ["ctl1", "cmp1"]) {
    const plan = await site.on(host, "logrotate --debug /etc/logrotate.conf 2>&1");
    const files = (await site.on(host, "ls /var/log/*/*.log")).split("\n");
    // The step runner rotates its own.
    t.deepEqual(
      files.filter(
        (file) => !file.includes("/openstack-ha/") && !plan.includes(`considering log ${file}`),
      ),
      [],
    );
  }
  const found = await site.on(
    "cmp1",
    `truncate -s 101M /var/log/nova/large.log; systemctl start logrotate; ls /var/log/nova/large.log.1*`,
  );
  t.regex(found, /large\.log\.1/);
});
