import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Change } from "../../cli/commands/audit";
import { RELEASES } from "../../components/config/release";
import { PYTHON_PATH, scriptFile } from "../../components/core/document";
import { AUDIT } from "../../components/operations/audit-trail/audit-trail";
import { until } from "./support/member";
import { startDaemon } from "./support/planned";
import { type Controller, controllerWith, database } from "./support/services";

// The audit filter in a release's real Keystone, with the real journal and database. The scenario audit has the other APIs.

let current: Controller | undefined;
test.after.always(() => current?.image.close());

const find = (wish: object): Change[] =>
  JSON.parse(
    current!.image.must(`${AUDIT} find`, JSON.stringify({ limit: 5000, ...wish })),
  ) as Change[];

for (const release of RELEASES)
  test.serial(`${release}: the trail has each change with its user, and no secret`, async (t) => {
    current?.image.close();
    current = undefined;
    const { image, prefix, sql } = (current = await controllerWith(release, ["audit-trail"], {
      audit: { keepMiB: 1 },
    }));
    // An id as Debian gives it to Nova.
    if (release === RELEASES[0]) image.must("usermod --uid 64069 keystone");
    sql("CREATE DATABASE keystone CHARACTER SET utf8mb4");
    sql(/"\n([^"]*)"\n$/.exec(scriptFile("audit-trail/start.sh"))![1]!);
    image.must(
      "cat >/tmp/audited.py",
      fs.readFileSync(path.join(__dirname, "support/audited.py"), "utf8"),
    );
    image.must(
      `set -e; cat >/etc/keystone/keystone.conf; manage=${prefix}/bin/keystone-manage
$manage db_sync; $manage fernet_setup --keystone-user keystone --keystone-group keystone; $manage bootstrap --bootstrap-password first-secret
cat /proc/sys/kernel/random/uuid | tr -d - >/etc/machine-id; mkdir /var/lib/openstack-ha-audit
printf '[Journal]\\nAudit=\\n' >/etc/systemd/journald.conf; mkdir -p /sys/fs/cgroup; mount -t cgroup2 -o ro none /sys/fs/cgroup
mount -t tmpfs tmpfs /dev; mknod -m 666 /dev/null c 1 3; mknod -m 666 /dev/urandom c 1 9; ln -s /run/systemd/journal/dev-log /dev/log`,
      `[database]\n${database("keystone")}\n[identity]\npassword_hash_rounds = 4\n`,
    );
    startDaemon(image, "journal", "/usr/lib/systemd/systemd-journald");
    await until("the journal", () => image.run("logger --socket-errors=on ready").status === 0);
    const said = image.must(
      `setpriv --reuid keystone --regid keystone --clear-groups env PYTHONPATH=${PYTHON_PATH} OPENSTACK_HA_PATCHES=api_audit ${prefix}/bin/python3 /tmp/audited.py`,
    );
    const { project, token } = JSON.parse(said.trim().split("\n").at(-1)!) as Record<
      "project" | "token",
      string
    >;
    // A user of the host can't add a record.
    image.must(
      "journalctl -t openstack-audit -o cat | tail -n 1 | sed s/admin/mallory/ | setpriv --reuid nobody logger -S 4096 -t openstack-audit",
    );
    startDaemon(image, "audit", `${AUDIT} collect`);
    await until("the records", () => find({}).length > 0);

    const from = { address: "203.0.113.9", service: "keystone" };
    t.like(find({ resource: "shop" }), [
      {
        ...from,
        user: "admin",
        action: "create",
        resource: project,
        name: "shop",
        status: 201,
        project: "admin",
      },
      {
        ...from,
        user: "=éve",
        action: "delete",
        resource: project,
        name: "shop",
        status: 403,
        project: null,
      },
      { ...from, user: "admin", action: "delete", resource: project, name: "shop", status: 204 },
    ]);
    t.deepEqual(
      find({ user: "=éve" }).map(({ status }) => status),
      [403, 400],
    );
    t.is(find({}).length, 5);
    t.deepEqual(find({ to: "2026-01-01T00:00:00" }), []);
    t.notRegex(
      image.must("journalctl -t openstack-audit") + sql("SELECT * FROM openstack_ha.audit"),
      new RegExp(`-secret|${token}`),
    );
  });

test.serial("old records go, and a flood pushes out only its own project's", async (t) => {
  const { image, sql } = current!;
  sql(`USE openstack_ha; INSERT INTO audit (time, id, project_id) SELECT UTC_TIMESTAMP() + INTERVAL seq MICROSECOND, seq, 'flood' FROM seq_1_to_3000;
    INSERT INTO audit (time, id) VALUES (UTC_TIMESTAMP() - INTERVAL 367 DAY, 'old')`);
  image.must(
    "pkill -f '[a]udit.py'; rm /var/lib/openstack-ha-audit/cursor; ip address add $(jq -r .vip /etc/openstack-ha/audit.json)/32 dev lo",
  );
  startDaemon(image, "audit", `${AUDIT} collect`);
  await until("the purge", () => sql("SELECT COUNT(*) FROM openstack_ha.audit") === "1024");
  t.is(find({}).filter(({ project_id }) => project_id !== "flood").length, 5);
});
