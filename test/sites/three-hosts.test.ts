import { spawn } from "node:child_process";
import * as path from "node:path";
import test from "ava";
import type { Guest } from "../../components/access/guests";
import { eventually, type Json } from "../../components/access/openstack";
import { power, printed, run, seconds, sleep, untilHealthy, vipHolder } from "../support/lab";
import { hostOf, Site, addressesOf, bootIn, liveMigrate, named, tenant } from "./support/site";

// Three hosts with all roles. One network has the hosts, both VIPs, tunnels, Ceph and the floating IPs. The tests run in order.

const HOSTS = ["one", "two", "three-with-a-long-name"] as const;
const LAN = { cidr: "10.92.0.0/24", gateway: "10.92.0.1" };
const VLANS = [101, 102];

const site = new Site("threetest", {
  networks: { management: LAN, external: LAN },
  vips: { internal: "10.92.0.9", public: "10.92.0.10" },
  hosts: HOSTS.map((name, i) => ({
    name,
    id: 11 + i,
    roles: ["controller", "compute", "network", "storage"],
    groups: name === "two" ? ["fast"] : [],
  })),
  computeGroups: [{ name: "fast" }],
  // A host that is back before the others have missed it starts its servers itself.
  lab: { postSeconds: 60 },
  neutron: { distributedFloatingIps: true, ipv6Pool: "fd92:100::/48" },
  physicalNetworks: [{ name: "trunk" }],
  providerNetworks: VLANS.map((vlan) => ({
    name: `vlan${vlan}`,
    physicalNetwork: "trunk",
    vlan,
    shared: true,
    subnets: [
      { cidr: `10.92.${vlan}.0/24`, gateway: `10.92.${vlan}.1` },
      { cidr: `fd92:${vlan}::/64`, gateway: `fd92:${vlan}::1` },
    ],
  })),
});

test.after.always(() => site.dispose());

/** The ids of all servers that run on the hosts that answer. */
async function running(): Promise<string[]> {
  const lists = await Promise.allSettled(HOSTS.map((host) => site.on(host, "virsh list --uuid")));
  return lists
    .flatMap((each) => (each.status === "fulfilled" ? (each.value.match(/\S+/g) ?? []) : []))
    .sort();
}

test.serial("they become a healthy cloud, and keep their names", async (t) => {
  const [status] = await Promise.all([site.up(), site.rename("two.example.org")]);
  t.is(status, 0);
  t.is(await site.on("two", "hostname"), "two.example.org");
  const providers = await (
    await site.admin()
  ).get<Json[]>(
    "placement",
    "/resource_providers?required=CUSTOM_GROUP_FAST",
    "resource_providers",
  );
  t.deepEqual(
    providers.map(({ name }) => name),
    ["two.example.org"],
  );
});

test.serial(
  "a server has IPv6, reaches only the public APIs, and can't pose as a host",
  async (t) => {
    const { api, guests } = await tenant(t, site);
    const subnet = await api.post<Json>("network", "/v2.0/subnets", "subnet", {
      subnet: {
        name: "site-six",
        network_id: await named(api, "networks", "site-network"),
        ip_version: 6,
        use_default_subnetpool: true,
        ipv6_address_mode: "slaac",
        ipv6_ra_mode: "slaac",
      },
    });
    await api.ask(
      "PUT",
      "network",
      `/v2.0/routers/${await named(api, "routers", "site-router")}/add_router_interface`,
      { subnet_id: subnet.id },
    );
    const server = await guests.boot("server", "one");
    await guests.reached(server);
    t.regex(
      await guests.ssh(server.floating, `ping -c 2 ${String(subnet.gateway_ip)} && ip -6 address`),
      /inet6 fd92:100:/,
    );

    const ports = new Set((await site.on("one", "ss -Hltn | awk '{ print $4 }'")).match(/\d+$/gm));
    // Eight at a time: an emulated server that starts all at once can use up their time, and miss an open port.
    const open = await guests.ssh(
      server.floating,
      `for address in 9 10 11 12 13; do
      for port in ${[...ports].join(" ")}; do
        (timeout 5 bash -c "exec 3<>/dev/tcp/10.92.0.$address/$port" 2>/dev/null && echo "$address:$port") &
        count=$((count + 1))
        [ $((count % 8)) != 0 ] || wait
      done
      wait
    done`,
      600,
    );
    t.deepEqual(
      open.trim().split("\n").sort(),
      [5000, 6080, 80, 8774, 8776, 8778, 9292, 9696].map((port) => `10:${port}`),
    );

    const trace = (sender: string): Promise<string> =>
      site.on(
        "one",
        `ovs-appctl ofproto/trace br-ex in_port=$(ovs-vsctl list-ports br-ex | grep -m 1 ^patch),udp,nw_src=${sender}`,
      );
    await site.on("one", "systemctl restart ovs-vswitchd");
    await guests.reached(server);
    t.regex(await trace("10.92.0.12"), /Datapath actions: drop/);
    t.notRegex(await trace(server.floating), /Datapath actions: drop/);
  },
);

test.serial("servers in two VLANs get DHCP and metadata, migrate, and stay apart", async (t) => {
  for (const vlan of VLANS) {
    const port = spawn(
      "python3",
      [
        path.join(__dirname, "support/vlan.py"),
        `osha-${site.stack}`,
        "br-prv1",
        String(vlan),
        `10.92.${vlan}.1/24`,
        `fd92:${vlan}::1/64`,
      ],
      { stdio: ["pipe", "inherit", "inherit"] },
    );
    t.teardown(() => void port.stdin.end());
  }
  const { api, guests } = await tenant(t, site);
  const [first, second, other] = await Promise.all([
    bootIn(api, guests, "vlan101", "one"),
    bootIn(api, guests, "vlan101", "two"),
    bootIn(api, guests, "vlan102", "two"),
  ]);
  const onLink = (to: Guest): Promise<string> =>
    guests.ssh(
      first.floating,
      `sudo ip route add ${to.floating} dev eth0; ping -c 3 -W 2 ${to.floating}; ip neigh | grep -w ${to.floating}`,
    );
  t.regex(await onLink(second), /bytes from.*lladdr/s);
  t.notRegex(await onLink(other), /bytes from|lladdr/);
  // No router advertises the prefix here.
  const [, six] = await addressesOf(api, first.id);
  t.regex(
    await guests.ssh(
      first.floating,
      `sudo ip address add ${six!}/64 dev eth0 && sleep 3 && ping -c 3 fd92:101::1`,
    ),
    /bytes from/,
  );

  const bootId = (): Promise<string> =>
    guests.ssh(first.floating, "cat /proc/sys/kernel/random/boot_id");
  const before = await bootId();
  await liveMigrate(api, guests, first, HOSTS[2]);
  t.is(await hostOf(api, first), HOSTS[2]);
  t.is(await bootId(), before);
});

test.serial("a gateway without a link gives up its routers, and keeps its servers", async (t) => {
  const { api, guests } = await tenant(t, site);
  const router = await named(api, "routers", "site-router");
  const gateway = (not = ""): Promise<string> =>
    eventually("a gateway", 120, async () => {
      const [port] = await api.get<Json[]>(
        "network",
        `/v2.0/ports?device_id=${router}&device_owner=network:router_gateway`,
        "ports",
      );
      return HOSTS.find((host) => host !== not && host === port!["binding:host_id"]);
    });
  const host = await gateway();
  const id = await guests.create(
    "site-inside",
    "m1.nano",
    await named(api, "networks", "site-network"),
    host,
  );
  const outside = await guests.boot(
    "outside",
    HOSTS.find((each) => each !== host),
  );
  await guests.reached(outside);
  await site.on(host, "ip link set prv0 down");
  t.teardown(() => site.on(host, "ip link set prv0 up").then(() => undefined));
  const began = Date.now();
  await gateway(host);
  t.log(`another gateway after ${seconds(Date.now() - began)} s`);
  t.regex(
    await guests.ssh(outside.floating, `ping -c 3 -s 1400 ${(await addressesOf(api, id))[0]!}`),
    /bytes from/,
  );
});

test.serial(
  "the VIP's holder loses power: it is fenced once, and each server runs once",
  async (t) => {
    const { api, guests } = await tenant(t, site);
    const victim = await vipHolder(site.lab);
    const survivor = HOSTS.find((each) => each !== victim)!;
    const servers = await Promise.all([
      guests.boot("a", victim),
      guests.boot("b", victim),
      guests.boot("c", survivor),
    ]);
    await Promise.all(servers.map((each) => guests.reached(each)));
    const fencings = async (): Promise<number> =>
      (
        await site.on(survivor, `stonith_admin --history ${victim} --verbose --output-as xml`)
      ).split("<fence_event").length;
    const before = await fencings();
    const twice = new Set<string>();
    const done = new AbortController();
    const watch = (async () => {
      while (!done.signal.aborted) {
        // All hosts are containers of this machine.
        const ids =
          (await run("ps", ["-e", "-ww", "-o", "args"], 30)).match(
            /(?<=qemu-system.* -uuid )\S+/g,
          ) ?? [];
        for (const id of ids.filter((each, i, all) => all.indexOf(each) < i)) twice.add(id);
        await sleep(1000);
      }
    })();
    t.teardown(() => {
      done.abort();
    });

    const began = Date.now();
    await power(site.lab, "off", victim);
    await eventually("all servers", 900, () =>
      Promise.all(servers.map((each) => guests.reached(each))),
    );
    t.log(`all servers answer after ${seconds(Date.now() - began)} s`);
    await untilHealthy(site.lab, 900);
    t.log(`healthy after ${seconds(Date.now() - began)} s`);
    done.abort();
    await watch;
    t.deepEqual([...twice], []);
    t.deepEqual(await running(), servers.map(({ id }) => id).sort());
    for (const server of servers) t.not(await hostOf(api, server), victim);
    t.is(await fencings(), before + 1);
    t.notRegex(
      await site.on(
        victim,
        "journalctl --boot --unit nova-compute; tail -n 200 /var/log/nova/nova-compute.log",
      ),
      /Rebooting instance after nova-compute restart/,
    );
  },
);

test.serial("it passes the smoke tests of Tempest", async (t) => {
  t.is(await site.cloud("verify"), 0);
});

test.serial("a host is drained, replaced and rebooted, and a server keeps running", async (t) => {
  const { api, guests } = await tenant(t, site);
  const server = await guests.boot("server", "one");
  await guests.reached(server);
  await guests.ssh(server.floating, "echo kept >/tmp/note");
  t.is(await site.up({ "hosts[0].state": "drained" }), 0);
  t.not(await hostOf(api, server), "one");
  t.regex(await site.on("one", "ceph osd stat"), /3 up.* 3 in/);

  await site.on("one", "systemctl stop pacemaker corosync");
  await power(site.lab, "off", "one");
  t.is(await site.up({ "hosts[0].state": "active", "hosts[0].rebuild": 2 }), 0);
  await printed(`host reboot ${await hostOf(api, server)}`);
  t.is(await guests.ssh(server.floating, "cat /tmp/note"), "kept\n");
});

test.serial(
  "the cloud gets a tier and a backend, whose service moves between controllers",
  async (t) => {
    const deviceClass = await site.on("one", "ceph osd crush get-device-class osd.0");
    const options = { rbd_pool: "vms", rbd_user: "cinder", rbd_ceph_conf: "/etc/ceph/ceph.conf" };
    t.is(
      await site.up({
        ceph: { deviceClass, tiers: [{ name: "fast", deviceClass }] },
        volumeBackends: [{ name: "other", driver: "cinder.volume.drivers.rbd.RBDDriver", options }],
      }),
      0,
    );
    const { api, guests } = await tenant(t, site);
    const [fast, other] = [
      await guests.volume("fast", "fast"),
      await guests.volume("other", "other"),
    ];
    t.is(await site.on("one", "rbd ls volumes-fast"), `volume-${fast}`);
    const resource = (verb: string): Promise<string> =>
      site.on(
        "one",
        `crm_resource --resource cinder-backends --quiet --${verb} && crm_resource --wait`,
      );
    const first = await resource("locate");
    await resource("ban");
    await resource("clear");
    t.not(await resource("locate"), first);
    await api.ask("POST", "volumev3", `/volumes/${other}/action`, { "os-extend": { new_size: 2 } });
    await guests.volumeIs(other, "available");
    t.regex(await site.on("one", `rbd info vms/volume-${other}`), /size 2 GiB/);
  },
);

test.serial("nothing has drifted, and the operator's bridges and ports don't count", async (t) => {
  await site.on(
    "two",
    "ovs-vsctl --may-exist add-br brp-mine -- set Bridge brp-mine datapath_type=netdev -- --may-exist add-port brp-trunk mine -- set Interface mine type=internal",
  );
  t.is(await site.cloud("drift"), 0);
});
