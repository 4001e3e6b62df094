import test from "ava";
import { RELEASES } from "../../components/config/release";
import { RUNNER, scriptFile } from "../../components/core/document";
import { step } from "../unit/support/runner";
import { until } from "./support/member";
import { startDaemon } from "./support/planned";
import { type Controller, controllerWith, database } from "./support/services";

// A release's Neutron, started as its units start it, with OVN's databases and ovn-northd. The test plays the hosts' ovn-controller.

const NEUTRON = `[DEFAULT]
auth_strategy = noauth
core_plugin = ml2
notify_nova_on_port_data_changes = false
notify_nova_on_port_status_changes = false
rpc_workers = 0
service_plugins = ovn-router
transport_url = fake:/
[database]
${database("neutron")}
[oslo_concurrency]
lock_path = /var/lib/neutron/tmp
`;
const OVN = `mkdir -p /run/ovn; cd /tmp
for each in nb:6641 sb:6642; do
  db=\${each%:*}
  ovsdb-tool create $db.db /usr/share/ovn/ovn-$db.ovsschema
  ovsdb-server --detach --no-chdir --pidfile=/tmp/$db.pid --unixctl=/tmp/$db.ctl --remote=punix:/run/ovn/ovn\${db}_db.sock --remote=ptcp:\${each#*:}:127.0.0.1 $db.db &>$db.log
  ovn-\${db}ctl init
  sed -i "s/^ovn_\${db}_connection.*/ovn_\${db}_connection = tcp:127.0.0.1:\${each#*:}/" /etc/neutron/plugins/ml2/ml2_conf.ini
done
sed -i 's/^extension_drivers.*/extension_drivers = port_security/' /etc/neutron/plugins/ml2/ml2_conf.ini`;
const VIP = "192.0.2.10";

let current: Controller | undefined;
let api = "";

test.after.always(() => current?.image.close());

function start(name: string, without = "nothing"): void {
  const unit = current!.unit(name);
  for (const [, check] of unit.matchAll(/^ExecStartPre=(\S+patched.py .*)/gm))
    current!.image.must(check!);
  const variables = [...unit.matchAll(/^Environment=(.*)/gm)].map(([, each]) =>
    each!.replace(new RegExp(`,?${without}`), ""),
  );
  const command = /^ExecStart=(.+)/m.exec(unit)![1]!;
  // uWSGI's file names the patches too.
  current!.image.must("sed -i '/^env = OPENSTACK_HA_PATCHES/d' /etc/neutron/neutron-api-uwsgi.ini");
  startDaemon(current!.image, name, `env ${variables.join(" ")} ${command}`);
}

function ask(method: string, path: string, body?: object): Record<string, unknown> {
  const data = body ? "--json @-" : "";
  const command = `curl --silent --fail-with-body --request ${method} ${data} ${api}/v2.0/${path}`;
  const answer = JSON.parse(current!.image.must(command, JSON.stringify(body ?? ""))) as object;
  return Object.values(answer)[0] as Record<string, unknown>;
}

const create = (kind: string, fields: object): string =>
  ask("POST", `${kind}s`, { [kind]: { project_id: "tenant", ...fields } }).id as string;

/** Each of several requests may reach another worker. */
const agents = (): string[] =>
  Array.from({ length: 6 }, () =>
    (ask("GET", "agents") as unknown as { host: string }[]).map(({ host }) => host).sort(),
  ).map(String);

async function addChassis(name: string, address: string): Promise<void> {
  current!.image
    .must(`ovn-sbctl -- --id=@e create Encap type=geneve ip=${address} chassis_name=${name} \
-- --id=@c create Chassis name=${name} hostname=${name} encaps=@e other_config:ovn-cms-options=enable-chassis-as-gw \
-- create Chassis_Private name=${name} chassis=@c`);
  await until(`the agent of ${name}`, () => agents().every((hosts) => hosts.includes(name)));
}

const parentsOf = (port: string): string[] =>
  current!.image
    .must(`ovn-nbctl --if-exists get Logical_Switch_Port ${port} options:virtual-parents`)
    .match(/[\w-]{36}/g)
    ?.sort() ?? [];

/** A shared address that its first server uses, and whose port was updated since. */
async function sharedAddress() {
  const network_id = create("network", {});
  create("subnet", { network_id, cidr: "192.0.2.0/24", ip_version: 4, enable_dhcp: false });
  const vip = create("port", { network_id, fixed_ips: [{ ip_address: VIP }] });
  const parent = (ip_address = VIP) =>
    create("port", { network_id, allowed_address_pairs: [{ ip_address }] });
  const first = parent();
  current!.image.must(`ovn-nbctl --wait=sb sync && ovn-sbctl lsp-bind ${vip} net1`);
  await until("a host", () => ask("GET", `ports/${vip}`)["binding:host_id"] === "net1");
  const bound = ask("PUT", `ports/${vip}`, { port: { name: "vip" } })["binding:vif_type"];
  return { bound, first, network_id, parent, vip };
}

async function startApi(without?: string): Promise<void> {
  start("neutron-api", without);
  api = `http://${/--http-socket (\S+)/.exec(current!.unit("neutron-api"))![1]!}`;
  await until("Neutron", () => current!.image.run(`curl -sf ${api}/v2.0/agents`).status === 0);
}

for (const release of RELEASES) {
  let missed: { parents: string[]; vip: string };

  test.serial(`${release}: without our patch, Neutron misses a bound virtual port`, async (t) => {
    current?.image.close();
    current = undefined;
    const { image, prefix, sql } = (current = await controllerWith(release, ["neutron"]));
    image.must("cat >/etc/neutron/neutron.conf", NEUTRON);
    image.must(`set -e; ${OVN}`);
    startDaemon(image, "northd", "ovn-northd");
    sql("CREATE DATABASE neutron CHARACTER SET utf8mb4");
    image.must(`${prefix}/bin/neutron-db-manage --config-file /etc/neutron/neutron.conf upgrade heads
echo 'pidfile = /tmp/api.pid' >>/etc/neutron/neutron-api-uwsgi.ini`);
    await startApi("neutron_virtual");
    await addChassis("net1", "198.51.100.1");
    const { bound, first, parent, vip } = await sharedAddress();
    missed = { parents: [first, parent()].sort(), vip };
    t.not(bound, "unbound");
    t.deepEqual(parentsOf(vip), [first]);
  });

  test.serial(`${release}: OVN knows who may take a shared address that is in use`, async (t) => {
    const { image } = current!;
    image.must("uwsgi_python3 --stop /tmp/api.pid");
    await until("its end", () => image.run("ss -Hltn 'sport = 9696' | grep -q .").status !== 0);
    await startApi();
    const { bound, first, network_id, parent, vip } = await sharedAddress();
    t.not(bound, "unbound");
    const second = parent();
    t.deepEqual(parentsOf(vip), [first, second].sort());
    ask("PUT", `ports/${second}`, { port: { allowed_address_pairs: [] } });
    t.deepEqual(parentsOf(vip), [first]);

    // A server's own address stays its own.
    const own = {
      network_id,
      fixed_ips: [{ ip_address: "192.0.2.20" }],
      "binding:host_id": "net1",
    };
    const server = create("port", own);
    parent("192.0.2.20");
    t.deepEqual(parentsOf(server), []);
  });

  test.serial(`${release}: the maintenance worker adds the port that was missed`, async (t) => {
    current!.image.must(
      "sed -i 's/^EVERY_SECONDS.*/EVERY_SECONDS = 2/' /usr/local/lib/openstack-ha/python/neutron_virtual.py",
    );
    start("neutron-ovn-maintenance-worker");
    await until("a second parent", () => parentsOf(missed.vip).length > 1);
    t.deepEqual(parentsOf(missed.vip), missed.parents);
  });

  test.serial(`${release}: no worker lists the agent of a retired host`, async (t) => {
    await addChassis("net2", "198.51.100.2");
    const document = step({
      step: { service: "ovn-chassis", stage: "depart" },
      params: { host: "net2" },
      script: scriptFile("ovn-chassis/forget.sh"),
    });
    current!.image.must(RUNNER, JSON.stringify(document));
    await until("one agent", () => agents().every((hosts) => hosts === "net1"));
    // An interrupted `up` runs it again.
    current!.image.must(RUNNER, JSON.stringify(document));
    await t.notThrowsAsync(addChassis("net2", "198.51.100.2"));
  });
}
