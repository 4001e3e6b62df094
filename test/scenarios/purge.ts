import test from "ava";
import { CONTROLLERS, site, sql } from "./support/lab";

// The purge removes old deleted rows from the databases.

test.serial("the purge removes old deleted rows, and keeps the others", async (t) => {
  t.teardown(() =>
    sql(
      "DELETE FROM nova.instances WHERE uuid = 'old-80'; DELETE FROM nova.shadow_instances WHERE uuid = 'old-80'; DELETE FROM cinder.volumes WHERE id = 'old-80'",
    ),
  );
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
