import test from "ava";
import { DEBIANS_RELEASE, RELEASES } from "../../components/config/release";
import { RUNNER, scriptFile } from "../../components/core/document";
import { usage } from "../../components/openstack/cinder/usage";
import { METER } from "../../components/operations/housekeeping/metering";
import { step } from "../unit/support/runner";
import { withPlacement } from "./support/scheduler";
import { type Controller, database } from "./support/services";

// What reads and repairs the services' records, against a release's own schemas and libraries, and a real Placement.

const END = "/usr/local/lib/openstack-ha/unfinished/end 127.0.0.1";

let current: Controller | undefined;

test.after.always(() => current?.image.close());

for (const release of RELEASES) {
  test.serial(`${release}: dead migrations give their room back, and no others`, async (t) => {
    current?.image.close();
    current = undefined;
    const { image, prefix, probe, sql } = (current = await withPlacement(release, ["unfinished"]));
    sql(`CREATE DATABASE cinder CHARACTER SET utf8mb4;
      CREATE DATABASE openstack_ha; CREATE TABLE openstack_ha.bootstraps (id INT)`);
    image.must(
      `install -D /dev/stdin /etc/cinder/cinder.conf < <(cat); ${prefix}/bin/cinder-manage db sync`,
      `[database]\n${database("cinder")}\n`,
    );

    const before = probe("migrations.py", "make") as object;
    t.like(before, { rebooted: { "migration on source": 1, target: 1 } });
    t.is(image.must(`${END} 3600`), "");
    t.regex(image.must(`${END} -5`), /^nova.migrations: the requests for these were lost: /m);
    t.deepEqual(probe("migrations.py", "show"), {
      ...before,
      rebooted: { source: 1 },
      "never began": { source: 1 },
      evacuated: { third: 1 },
      arrived: { target: 1 },
      "resized in place": { source: 1 },
      "evacuated twice": { third: 1 },
      deleted: {},
    });
    t.is(image.must(`${END} -5`), "");
  });

  test.serial(`${release}: nova-compute tells a root disk by its mapping`, (t) => {
    t.deepEqual(current!.probe("root_disks.py"), {
      image: true,
      volume: false,
      snapshot: false,
      ephemeral: true,
    });
  });

  test.serial(`${release}: usage counts a volume from a group, and none that failed`, (t) => {
    const { image, sql } = current!;
    const measures = usage.map(({ name, query }) => `${name} ${query}`);
    const record = (change: string): string[] => {
      sql(`USE cinder; ${change}`);
      const document = step({ params: { measures }, script: `${scriptFile(METER)}\nmeter` });
      image.must(RUNNER, JSON.stringify(document));
      return sql("SELECT resource, DATE(ended) FROM openstack_ha.usage_periods ORDER BY 1").split(
        "\n",
      );
    };
    sql("CREATE TABLE keystone.project (id TEXT, name TEXT, domain_id TEXT, is_domain BOOL)");
    const add = (id: string, status: string, launched = "NULL") =>
      `INSERT INTO volumes (id, status, launched_at, project_id, size, created_at, deleted, use_quota, volume_type_id)
        SELECT '${id}', '${status}', ${launched}, 'tenant', 1, '2025-01-01', 0, 1, id FROM volume_types;`;
    const volumes = [
      add("failed", "error"),
      add("group", "creating"),
      add("plain", "error", "NOW()"),
    ];
    t.deepEqual(record(volumes.join("")), ["plain\tNULL"]);
    for (const status of ["available", "restoring-backup", "error_deleting"])
      t.deepEqual(record(`UPDATE volumes SET status = '${status}' WHERE id = 'group'`), [
        "group\tNULL",
        "plain\tNULL",
      ]);
    t.deepEqual(
      record("UPDATE volumes SET status = 'deleted', deleted = 1, deleted_at = '2099-01-01'"),
      ["group\t2099-01-01", "plain\t2099-01-01"],
    );
  });

  // The image has no Octavia of Debian's.
  if (release === DEBIANS_RELEASE) continue;

  test.serial(`${release}: ten minutes after a failed failover, the next one begins`, (t) => {
    const { image, prefix, probe, sql } = current!;
    sql("CREATE DATABASE octavia CHARACTER SET utf8mb4");
    image.must("cat >/tmp/octavia.conf", `[database]\n${database("octavia")}\n`);
    image.must(`${prefix}/bin/octavia-db-manage --config-file /tmp/octavia.conf upgrade head`);
    for (const file of ["amphorae.sql", "balancers.py", "repair.py"])
      image.must(
        `cat >/tmp/${file}`,
        scriptFile(`octavia/amphora/${file}`).replace("@silence", "600"),
      );
    t.deepEqual(probe("failed_failover.py"), [
      ["ERROR"],
      ["PENDING_UPDATE", "/v2/octavia/amphorae/dead/failover"],
    ]);
  });
}
