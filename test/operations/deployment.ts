import { once } from "node:events";
import * as fs from "node:fs";
import * as tls from "node:tls";
import test from "ava";
import { type Json } from "../../components/access/openstack";
import { bootKeptServer, keptServer, tenant } from "../support/kept";
import { printed, run } from "../support/lab";
import { CONTROLLERS, listen, MACHINE, OUTSIDE, site, until } from "./support/cloud";

const AUTHORITY = `.cloud/${site.stack}/logs.pem`;

test.after.always(() => site.dispose());

test.serial("deploy: up makes a healthy cloud with monitoring", async (t) => {
  t.is(await site.up(), 0);
  await listen();
});

test.serial(
  "deploy: backups and a log server are added, and a server keeps a note on its volume",
  async (t) => {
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
    await site.on(
      OUTSIDE.name,
      "useradd -m -p '*' vault; install -D -m 644 /dev/stdin ~vault/.ssh/authorized_keys",
      await printed("backup --public-key"),
    );
    const backup = {
      repository: `sftp:vault@${OUTSIDE.address}:/home/vault/cloud`,
      hostKey: site.lab.outputs.sshHostKeys[OUTSIDE.name],
    };
    t.is(await site.up({ backup, logs: { server: MACHINE, authority: AUTHORITY } }), 0);

    await bootKeptServer(site);
    await until("lines of journals and files", 120, () =>
      ["cmp1 nova-compute", "ctl2 systemd"].every((each) => programs.has(each)),
    );
  },
);

test.serial("deploy: logs --request follows the creation of a server to its host", async (t) => {
  const { id } = await keptServer(site, await tenant(site));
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

test.serial("deploy: the purge removes old deleted rows, and keeps the others", async (t) => {
  const sql = (text: string) => site.on("ctl1", "mariadb -N", `SET wsrep_sync_wait = 1; ${text}`);
  for (const days of [80, 100])
    await sql(`INSERT INTO nova.instances (uuid, deleted, deleted_at) VALUES ('old-${days}', 1, NOW() - INTERVAL ${days} DAY);
      INSERT INTO cinder.volumes (id, volume_type_id, deleted, deleted_at) VALUES ('old-${days}', '', 1, NOW() - INTERVAL ${days} DAY)`);
  await sql("INSERT INTO horizon.django_session VALUES ('old-0', '', NOW() - INTERVAL 2 DAY)");
  for (const host of CONTROLLERS) await site.on(host, "systemctl start openstack-job-purge");
  const tables = [
    "uuid FROM nova.instances",
    "uuid FROM nova.shadow_instances",
    "id FROM cinder.volumes",
    "session_key FROM horizon.django_session",
  ];
  t.deepEqual((await sql(tables.map((each) => `SELECT ${each};`).join(""))).match(/old-\d+/g), [
    "old-80",
    "old-80",
  ]);
});

test.serial("deploy: each service's log is rotated at its size", async (t) => {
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

test.serial("deploy: a backup proves itself, and status says so", async (t) => {
  t.is(await site.cloud("backup"), 0);
  t.is(await site.cloud("backup", "--check"), 0);
  t.regex(
    await printed("status"),
    /^Last good backup: \d+ min ago\. Restored and checked: \d+ min ago\.$/m,
  );
  t.regex(await printed("backup --list"), /UTC +state\n.*UTC +control plane +2025\.1/);
});

test.serial("deploy: compute hosts get the time from a controller", async (t) => {
  await t.notThrowsAsync(
    until("a source of time", 900, async () =>
      /^\^,\*,10\.94\.0\.1\d,/m.test(await site.on("cmp1", "chronyc -c sources")),
    ),
  );
});
