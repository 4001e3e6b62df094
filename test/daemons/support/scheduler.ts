import * as fs from "node:fs";
import * as path from "node:path";
import { until } from "./member";
import { startDaemon } from "./planned";
import { type Controller, controllerWith, database } from "./services";

/** Nova's and Placement's databases with a real Placement, for a release's own code to work on. */

const CONF = {
  keystone: `[database]\n${database("keystone")}\n`,
  nova: `[DEFAULT]
transport_url = fake:/
service_down_time = 36000
[api_database]
${database("nova_api")}
[database]
${database("nova")}
[filter_scheduler]
enabled_filters = ComputeFilter,ServerGroupAntiAffinityFilter,ServerGroupAffinityFilter,AggregateInstanceExtraSpecsFilter,NUMATopologyFilter
[scheduler]
enable_isolated_aggregate_filtering = true
[workarounds]
disable_fallback_pcpu_query = true
[placement]
auth_type = admin_token
endpoint = http://127.0.0.1:8778
token = admin
`,
  placement: `[api]\nauth_strategy = noauth2\n[placement_database]\n${database("placement")}\n`,
};
const PLACEMENT = `from placement.wsgi import init_application
from wsgiref.simple_server import make_server
make_server("127.0.0.1", 8778, init_application()).serve_forever()`;

export async function withPlacement(
  release: string,
  services: readonly string[],
): Promise<Controller> {
  const controller = await controllerWith(release, services);
  const { image, prefix, sql } = controller;
  try {
    for (const name of ["keystone", "nova", "nova_api", "nova_cell0", "placement"])
      sql(`CREATE DATABASE ${name} CHARACTER SET utf8mb4`);
    sql("SET GLOBAL innodb_flush_log_at_trx_commit = 0");
    for (const [name, text] of Object.entries(CONF))
      image.must(`install -D /dev/stdin /etc/${name}/${name}.conf < <(cat)`, text);
    for (const words of ["nova-manage api_db", "nova-manage db", "placement-manage db"])
      image.must(`${prefix}/bin/${words} sync`);
    image.must("cat >/tmp/serve.py; chown -R nova: /var/log/nova", PLACEMENT);
    startDaemon(image, "placement", `${prefix}/bin/python3 /tmp/serve.py`);
    await until("Placement", () => image.run("curl -sf 127.0.0.1:8778").status === 0);
  } catch (error) {
    image.close();
    throw error;
  }
  return controller;
}

export interface Scheduler extends Controller {
  /** Runs scheduling.py, with the reserve's patch or without. */
  readonly schedule: (verb: string, seed: number, reserve: boolean) => unknown;
  readonly setSpareHosts: (count: number) => void;
}

/** The same with the service capacity, whose account has the rights that its step gives. */
export async function withScheduler(release: string): Promise<Scheduler> {
  const controller = await withPlacement(release, ["capacity"]);
  const { image, prefix, sql } = controller;
  const edit = (filter: string): void => {
    image.must(
      `cd /etc/openstack-ha; jq '${filter}' capacity.json >/tmp/edited; cat /tmp/edited >capacity.json`,
    );
  };
  image.must(`set -e
${prefix}/bin/keystone-manage db_sync
${prefix}/bin/nova-manage cell_v2 create_cell --name cell1
mariadb-dump --skip-ssl --no-data nova | mariadb --skip-ssl nova_cell0`);
  const grants = /grants=\$\(.*\)$/m.exec(
    fs.readFileSync(
      path.join(__dirname, "../../../components/operations/capacity/account.sh"),
      "utf8",
    ),
  )![0];
  sql(`DELETE FROM mysql.global_priv WHERE user = ''; FLUSH PRIVILEGES; CREATE USER capacity@'%';
    ${image.must(`${grants}; echo "$grants"`)}`);
  edit(`.database = {host: "127.0.0.1", user: "capacity"} | .down_seconds = 36000 | .isolates = true | .matches_properties = true
    | .disks = ([range(500) | {key: "cmp\\(.)", value: "rbd:vms"}] | from_entries) | .active = (.disks | keys)`);
  image.must("install -d -o nova /run/openstack-ha-capacity");
  const command = /^ExecStart=(.*)/m.exec(controller.unit("openstack-ha-capacity"))![1]!;
  startDaemon(image, "capacity", `setpriv --reuid nova --regid nova --init-groups ${command}`);
  await until(
    "the socket",
    () => image.run("test -S /run/openstack-ha-capacity/socket").status === 0,
  );
  const variables = [
    ...controller
      .unit("nova-scheduler")
      .matchAll(/^Environment=((?:PYTHONPATH|OPENSTACK_HA_PATCHES)=.*)/gm),
  ];
  const program = fs.readFileSync(path.join(__dirname, "scheduling.py"), "utf8");
  return {
    ...controller,
    schedule: (verb, seed, reserve) => {
      const env = reserve ? variables.map((each) => each[1]).join(" ") : "";
      const said = image.must(`${env} ${prefix}/bin/python3 -W ignore - ${verb} ${seed}`, program);
      return JSON.parse(said.trim().split("\n").at(-1)!) as unknown;
    },
    setSpareHosts: (count) => {
      edit(`.spare_hosts = ${count}`);
    },
  };
}
