import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import type { Json } from "../../components/access/openstack";
import { hostOf, liveMigrate, Site, tenant } from "./support/site";
import { PYTHON_PATH } from "../../components/core/document";
import { quoted } from "../../components/util/text";

// One cloud with the layouts that sites bring along from kolla-ansible. The tests run in order.

const VIP = "10.91.0.9";
const VOLUME_HOSTS = ["cmp2", "vol"];
const LAN = { cidr: "10.91.0.0/24", gateway: "10.91.0.1" };

const site = new Site("movedtest", {
  highAvailability: false,
  networks: { management: LAN, external: LAN, migration: { cidr: "10.91.4.0/24" } },
  vips: { internal: VIP, public: VIP },
  hosts: [
    { name: "ctl", id: 11, roles: ["controller", "network"] },
    { name: "cmp1", id: 21, roles: ["compute"] },
    { name: "cmp2", id: 22, roles: ["compute", "volume"] },
    { name: "vol", id: 23, roles: ["volume"] },
  ],
  ceph: { enabled: false },
  volumeBackends: [{ name: "lvm", driver: "stand_in.lvm.Driver" }],
  physicalNetworks: [{ name: "lan", tenantVlans: "200-200,300-300" }],
});

test.after.always(() => site.dispose());

test.serial("the cloud is healthy", async (t) => {
  const driver = fs.readFileSync(path.join(__dirname, "support/lvm_stand_in.py"), "utf8");
  const copy = `install -D -m 644 /dev/stdin ${PYTHON_PATH}/stand_in/lvm.py <<<${quoted(driver)}`;
  const [status] = await Promise.all([
    site.up(),
    ...VOLUME_HOSTS.map((host) => site.asInstalled(host, copy)),
  ]);
  t.is(status, 0);
});

test.serial("projects get the VLANs of both ranges, and then tunnels", async (t) => {
  const api = await site.admin();
  // They stay, so that the later tests' servers use tunnels.
  for (let i = 0; i < 3; i++)
    await api.post("network", "/v2.0/networks", "network", { network: { name: "ranges" } });
  const all = await api.get<Json[]>("network", "/v2.0/networks", "networks");
  const ofKind = (kind: string): unknown[] =>
    all
      .filter((each) => each["provider:network_type"] === kind)
      .map((each) => each["provider:segmentation_id"]);
  t.deepEqual(ofKind("vlan").sort(), [200, 300]);
  t.not(ofKind("geneve").length, 0);
});

test.serial("at the one VIP, a server reaches the public APIs and nothing else", async (t) => {
  const { guests } = await tenant(t, site);
  const server = await guests.boot("server", "cmp1");
  // Its key comes from the metadata service, through that VIP.
  await guests.reached(server);
  const connect = (port: number): Promise<string> =>
    guests.ssh(server.floating, `timeout 5 bash -c 'exec 3<>/dev/tcp/${VIP}/${port}'`);
  await t.notThrowsAsync(connect(5000));
  for (const port of [22, 3306, 25000, 28775]) await t.throwsAsync(connect(port));
});

test.serial("a server migrates over the network for that", async (t) => {
  const { api, guests } = await tenant(t, site);
  const server = await guests.boot("server", "cmp1");
  await guests.reached(server);
  const received = async (): Promise<number> =>
    Number(await site.on("cmp2", "cat /sys/class/net/mig0/statistics/rx_bytes"));
  const before = await received();
  await liveMigrate(api, guests, server, "cmp2");
  t.is(await hostOf(api, server), "cmp2");
  // Its memory is more than that, and SSH alone far less.
  t.true((await received()) - before > 10 * 2 ** 20);
});

test.serial("each volume host gets volumes, and retires only without any", async (t) => {
  const { guests } = await tenant(t, site);
  // The scheduler chooses the host with more room.
  for (const name of ["a", "b"]) await guests.volume(name);
  for (const host of VOLUME_HOSTS) t.regex(await site.on(host, "ls /var/lib/cinder"), /^volume-/m);
  t.not(await site.up({ "hosts[3].retired": ["volume"] }), 0);
  t.regex(site.console, /vol has the volumes /);
  await guests.clear();
  t.is(await site.up(), 0);
  const services = await (
    await site.admin()
  ).get<Json[]>("volumev3", "/os-services?binary=cinder-volume", "services");
  t.like(services, [{ host: "cmp2@lvm", state: "up" }]);
  t.is(services.length, 1);
});

test.serial("nothing has drifted", async (t) => {
  t.is(await site.cloud("drift"), 0);
});
