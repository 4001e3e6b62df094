import test from "ava";
import type { Json, Thing } from "../../components/access/openstack";
import { sleep } from "../support/lab";
import { amphoraeOf, answers, balancer, owner, serve, stopServing } from "./support/amphora";
import { balancerForm } from "./support/browser";
import { CONTROLLERS, onControllers, site, until } from "./support/lab";

// A member's load balancer ends TLS, routes by path, and watches its members.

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
    (await (await owner()).openstack("loadbalancer member show api b")).operating_status;
  await until("the pinged member", async () => (await pinged()) === "ONLINE", 240);
});

test.serial("its health monitor drops a dead member, and takes it back", async (t) => {
  const [web, me] = [await balancer(), await owner()];
  const [a] = web.servers;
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
