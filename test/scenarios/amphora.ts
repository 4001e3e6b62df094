import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { hostOf } from "../sites/support/site";
import { moveTo } from "../support/kept";
import { longestGap, printed, seconds, sleep } from "../support/lab";
import {
  activeOf,
  amphoraeOf,
  answers,
  ask,
  balancer,
  BUILD_SECONDS,
  eligibleOf,
  needAmphorae,
  remove,
  serve,
  settled,
  stateOf,
  stopServing,
  underRequests,
} from "./support/amphora";
import { balancerForm } from "./support/browser";
import { CONTROLLERS, onControllers, site, sql, until, untilRecovered } from "./support/lab";
import { guests, member, servers } from "./support/tenant";

// A member's load balancer ends TLS, and outlives faults and a new image. Adds Barbican, Octavia and amphorae.

test.before(needAmphorae);

const ids = async (id: string): Promise<string[]> => (await amphoraeOf(id)).map((each) => each.id);

test.serial("the dashboard's form offers both providers", async (t) => {
  const page = await balancerForm(t);
  for (const algorithm of ["SOURCE_IP_PORT", "ROUND_ROBIN"])
    t.truthy(await page.waitForSelector(`option[label=${algorithm}]`));
  const flavors = "filter-select[options='ctrl.flavorOptions']";
  t.truthy(await page.waitForSelector(`${flavors} ::-p-text(Ends TLS and reads HTTP)`));
});

test.serial("it ends TLS with a key from Barbican, and sends /api to another pool", async (t) => {
  const web = await balancer();
  t.deepEqual(await answers(web, "/"), ["my-a", "my-b"]);
  t.deepEqual(await answers(web, "/api/"), ["my-b"]);
  t.is(new Set((await amphoraeOf(web.id)).map(({ host }) => host)).size, 2);
  const refusals = "grep -c GroupAffinityViolation /var/log/nova/nova-compute.log || :";
  t.deepEqual([...new Set(await onControllers(refusals))], ["0"]);
  const pinged = async (): Promise<unknown> =>
    (await (await member()).openstack("loadbalancer member show api b")).operating_status;
  await until("the pinged member", async () => (await pinged()) === "ONLINE", 240);
});

test.serial("its health monitor drops a dead member, and takes it back", async (t) => {
  const [web, [a], me] = [await balancer(), await servers(), await member()];
  const is = (state: string): Promise<boolean> =>
    until(
      `the member ${state}`,
      async () =>
        (await me.openstack("loadbalancer member show pages a")).operating_status === state,
      240,
    );
  await stopServing(a);
  await is("ERROR");
  t.deepEqual(await answers(web, "/"), ["my-b"]);
  await serve(a);
  await is("ONLINE");
  await until("both members", async () => (await answers(web, "/")).length === 2);
});

test.serial("an amphora reaches the heartbeat's port of a controller, and no other", async (t) => {
  const api = await site.admin();
  const named = async (kind: string, name: string): Promise<Json & Thing> =>
    (
      await api.get<(Json & Thing)[]>(
        "network",
        `/v2.0/${kind.replace("_", "-")}s?name=${name}`,
        `${kind}s`,
      )
    )[0]!;
  const addressOf = (port: Json): string => String((port.fixed_ips as Json[])[0]!.ip_address);
  const [here, there] = CONTROLLERS as [string, string];
  const target = await named("port", `amphora-${there}`);
  // A namespace with an amphora's security group stands in for one, which has no login.
  const port = await api.post<Json & Thing>("network", "/v2.0/ports", "port", {
    port: {
      network_id: target.network_id,
      security_groups: [(await named("security_group", "amphora")).id],
      "binding:host_id": here,
    },
  });
  const secure = ({ id }: Thing, fields: Json): Promise<Json> =>
    api.ask("PUT", "network", `/v2.0/ports/${id}`, { port: fields });
  t.teardown(async () => {
    await secure(target, { port_security_enabled: true, security_groups: target.security_groups });
    await site.on(
      here,
      "ovs-vsctl --if-exists del-port guest0; ip link del guest0; ip netns del guest",
    );
    await api.remove("network", `/v2.0/ports/${port.id}`);
  });
  await site.on(
    here,
    `ip netns add guest && ip link add guest0 type veth peer eth0 netns guest address ${String(port.mac_address)}
    ip link set guest0 up; ovs-vsctl add-port br-int guest0 -- set Interface guest0 external_ids:iface-id=${port.id}
    ip -n guest link set eth0 up; ip -n guest address add ${addressOf(port)}/16 dev eth0; ip -n guest route add default via ${addressOf(target)}`,
  );
  const inside = (command: string): Promise<string> =>
    site.on(here, "ip netns exec guest bash", command);
  const { management } = site.lab.cloud.hosts.find(({ name }) => name === there)!.addresses;
  const refused = "grep -c 'dropping packet' /var/log/octavia/octavia-health-manager.log || :";
  const probe = async (): Promise<void> => {
    const before = await site.on(there, refused);
    await until("a packet at the health manager", async () => {
      await inside(`echo unsigned >/dev/udp/${addressOf(target)}/5555`);
      return (await site.on(there, refused)) !== before;
    });
    // A refusal would be an answer too.
    const answered = await inside(`for to in ${addressOf(target)} ${management}; do
      { ping -c 1 -W 3 $to >/dev/null && echo "$to ping"; } &
      for port in 22 3306 5555 9443 15000; do { timeout 3 bash -c "exec 3<>/dev/tcp/$to/$port" 2>/dev/null; (($? == 124)) || echo "$to $port"; } & done
    done; wait`);
    t.is(answered, "");
  };
  await probe();
  // The controller's firewall does the same without Neutron's.
  for (const each of [port, target])
    await secure(each, { port_security_enabled: false, security_groups: [] });
  await sleep(5000);
  await probe();
});

test.serial(
  "the active amphora's host loses power: the other goes on, and a new one comes",
  async (t) => {
    const [web, api] = [await balancer(), await site.admin()];
    const active = await activeOf(web.id);
    const standby = (await amphoraeOf(web.id)).find(({ id }) => id !== active.id)!;
    for (const each of await servers())
      if ((await hostOf(api, each)) === active.host) await moveTo(site, each, standby.host);
    let [cut, end] = [0, 0];
    const samples = await underRequests(web, async () => {
      await sleep(10_000);
      cut = Date.now();
      await printed(`lab power off ${active.host}`);
      await sleep(45_000);
      end = Date.now();
    });
    t.log(`no answer for ${seconds(longestGap(samples, cut, end))} s`);
    t.log(`before the cut, for ${seconds(longestGap(samples, cut - 9000, cut))} s`);
    t.true(samples.at(-1)!.ok);
    await untilRecovered();
    await until(
      "a new amphora",
      async () => !(await ids(web.id)).includes(active.id),
      BUILD_SECONDS,
    );
    t.is(await settled(web.id), "ACTIVE");
    t.log(`a pair again after ${seconds(Date.now() - cut)} s`);
    const [kept, added, ...more] = await amphoraeOf(web.id);
    t.deepEqual([kept, more], [standby, []]);
    t.not(added!.host, standby.host);
    t.deepEqual(await eligibleOf(web.id), [kept, added]);
    t.is(
      await sql(
        `SELECT COUNT(*) FROM nova.migrations WHERE instance_uuid = '${active.compute_id}'`,
      ),
      "0",
    );
  },
);

test.serial("a pause of their network replaces no amphora, and status reports it", async (t) => {
  const web = await balancer();
  const before = await ids(web.id);
  const resume = (): Promise<unknown> => onControllers("nft destroy table inet pause");
  t.teardown(resume);
  await onControllers(
    "nft --file -",
    'table inet pause { chain in { type filter hook input priority raw; iifname "o-hm0" drop; }; }',
  );
  await sleep((60 * site.lab.cloud.timeFactor + 75) * 1000);
  t.regex(await printed("status --wait 120"), new RegExp(`${web.id} has 0 of 2 amphorae`));
  await resume();
  await sleep(60_000);
  t.deepEqual([await stateOf(web.id), await ids(web.id)], ["ACTIVE", before]);
  t.true((await ask(web, "/")).ok);
});

test.serial("a controller dies while it creates a load balancer: nothing is stuck", async (t) => {
  const me = await member();
  const { id } = await me.openstack(
    "loadbalancer create --name lost --flavor amphora --vip-subnet-id my-subnet",
  );
  await until(
    "both servers",
    async () => (await amphoraeOf(id)).filter(({ host }) => host).length === 2,
    300,
  );
  const logs = await onControllers(
    `grep -c "Creating load balancer '${id}'" /var/log/octavia/octavia-worker.log || :`,
  );
  const began = Date.now();
  await printed(`lab power off ${CONTROLLERS[logs.indexOf("1")]!}`);
  await untilRecovered();
  t.is(await settled(id), "ERROR");
  t.log(`in ERROR after ${seconds(Date.now() - began)} s`);
  const left = (await amphoraeOf(id)).map(({ compute_id }) => `'${compute_id}'`).join();
  await remove(id);
  await until(
    "none of its servers",
    async () =>
      !(await sql(`SELECT 1 FROM nova.instances WHERE deleted = 0 AND uuid IN (${left})`)),
  );
});

test.serial("a new image and a new key reach both amphorae, as the report says", async (t) => {
  const web = await balancer();
  await until(
    "a healthy pair",
    async () => !(await printed("status --wait 120")).includes("amphorae at work"),
    BUILD_SECONDS,
  );
  await settled(web.id);
  const before = await amphoraeOf(web.id);
  const { octavia, secretVersions } = site.lab.cloud;
  site.change({
    "octavia.imageVersion": octavia.imageVersion + 1,
    "secretVersions.amphora-heartbeat": (secretVersions["amphora-heartbeat"] ?? 1) + 1,
  });
  t.regex(await printed("preview --report"), /each load balancer with amphorae/);
  const began = Date.now();
  const samples = await underRequests(web, async () => {
    t.is(await site.up(), 0);
  });
  t.log(
    `up took ${seconds(Date.now() - began)} s, no answer for ${seconds(longestGap(samples, began))} s`,
  );
  const after = await amphoraeOf(web.id);
  t.is(new Set(after.map(({ host }) => host)).size, 2);
  t.deepEqual(await eligibleOf(web.id), after);
  t.false(after.some(({ image_id }) => image_id === before[0]!.image_id));
  t.deepEqual(await answers(web, "/api/"), ["my-b"]);
  t.is(await site.cloud("drift"), 0);
});

test.serial("its owner deletes it", async (t) => {
  await t.notThrowsAsync(remove((await balancer()).id));
});

const isOffered = async (): Promise<unknown> =>
  (await (await member()).openstack("loadbalancer flavor show amphora")).enabled;

test.serial("without the option, its daemons, port, image and flavor are gone", async (t) => {
  t.is(await site.upWithConsent({ "octavia.amphora": false }), 0);
  await (await member()).logInAgain();
  t.is(await isOffered(), false);
  const left = await onControllers("ps -eo args; ip -brief link; ss -uln");
  t.notRegex(left.join(), /octavia-health|octavia-worker|amphora_worker|o-hm0|:5555/);
  t.deepEqual(await (await site.admin()).get("image", "/v2/images?tag=amphora", "images"), []);
  await guests();
  const { id } = await (
    await member()
  ).openstack("loadbalancer create --wait --vip-subnet-id my-subnet");
  await remove(id);
});

test.serial("with the option again, users can choose its flavor", async (t) => {
  await needAmphorae();
  await (await member()).logInAgain();
  t.is(await isOffered(), true);
});
