import * as fs from "node:fs";
import { type Guest, Guests } from "../../components/access/guests";
import { eventually, type Json, type Thing } from "../../components/access/openstack";
import { collect } from "../../components/util/process";
import { named } from "../sites/support/site";
import {
  admin,
  bootId,
  cloud,
  deploy,
  healthy,
  inFolder,
  once,
  ssh,
  stage,
  virsh,
} from "./support/suite";

// A whole cloud on one virtual machine, from a plain Debian: what a lab of containers can't show.

const HOST = "one";
const PASSED = /all \d+ checks passed/;

async function guests(): Promise<Guests> {
  fs.mkdirSync(inFolder("servers"), { recursive: true });
  return new Guests(await admin(), "vm", inFolder("servers"));
}

const server = (): Promise<Guest> =>
  once("server", async () => {
    const all = await guests();
    await all.clear();
    await all.prepare();
    return all.boot("server");
  });

const checksum = (id: string): Promise<string> =>
  ssh(
    HOST,
    `python3 -c '${image(id, "print(hashlib.sha256(image.read(0, 1 << 22)).hexdigest())")}'`,
  );

/** Python that works on a volume in Ceph. */
const image = (id: string, work: string): string =>
  `import hashlib, os, rados, rbd
with rados.Rados(conffile="") as ceph, ceph.open_ioctx("volumes") as pool, rbd.Image(pool, "volume-${id}") as image: ${work}`;

const volume = (): Promise<{ id: string; sum: string }> =>
  once("volume", async () => {
    const id = await (await guests()).volume("data");
    await ssh(HOST, "python3 -", image(id, "image.write(os.urandom(1 << 22), 0)"));
    return { id, sum: await checksum(id) };
  });

/** A server that is emulated twice needs minutes to load its kernel, and would keep a processor busy. */
const throttle = ({ id }: Guest): Promise<string> =>
  ssh(HOST, `virsh schedinfo ${id} --live --set vcpu_quota=2000`);

interface Port extends Thing {
  readonly fixed_ips: readonly [{ ip_address: string }];
  readonly mac_address: string;
  readonly network_id: string;
  readonly security_groups: readonly string[];
}

/** So a network namespace answers instead, behind another port of the server's network. @returns Its floating IP. */
async function standIn(): Promise<string> {
  const { floating, port } = await once("port", async () => {
    const api = await admin();
    const [own] = await api.get<Port[]>(
      "network",
      `/v2.0/ports?device_id=${(await server()).id}`,
      "ports",
    );
    const { network_id, security_groups } = own!;
    const made = await api.post<Port>("network", "/v2.0/ports", "port", {
      port: { network_id, security_groups, "binding:host_id": HOST },
    });
    const external = await named(api, "networks", "external");
    const address = await api.post<Json>("network", "/v2.0/floatingips", "floatingip", {
      floatingip: { floating_network_id: external, port_id: made.id },
    });
    return { floating: String(address.floating_ip_address), port: made };
  });
  await ssh(
    HOST,
    "sh -e",
    `test ! -e /run/netns/stand-in || exit 0
    ip netns add stand-in
    ip link add stand-in up type veth peer name eth0 address ${port.mac_address} netns stand-in
    ip -n stand-in link set eth0 up
    ip -n stand-in address add ${port.fixed_ips[0].ip_address}/24 dev eth0
    ip -n stand-in route add default via 192.168.99.1
    ovs-vsctl --may-exist add-port br-int stand-in -- set interface stand-in external_ids:iface-id=${port.id}`,
  );
  return floating;
}

const answers = (floating: string): Promise<boolean> =>
  eventually(`an answer to ping from ${floating}`, 300, async () => {
    const ping = await collect("ping", ["-n", "-c", "3", "-W", "10", floating]);
    return ping.status === 0 || undefined;
  });

stage("up makes a healthy cloud of a plain Debian", async (t) => {
  t.regex(await deploy(), PASSED);
});

stage("Ceph is on a block device, and Open vSwitch in the kernel", async (t) => {
  t.is(await ssh(HOST, "stat -L -c %F /var/lib/ceph/osd/ceph-0/block"), "block special file");
  t.is(await ssh(HOST, "ovs-appctl dpctl/dump-dps"), "system@ovs-system");
});

stage("the folders that users can fill have a limit, as their daemons see them", async (t) => {
  for (const [unit, folder] of Object.entries({
    "glance-api": "/var/lib/glance/staging",
    "cinder-volume": "/var/lib/cinder/conversion",
    libvirtd: "/var/lib/libvirt/qemu/save",
    "nova-compute": "/var/lib/nova/instances/_base",
  })) {
    const mount = `findmnt --task $(systemctl show -P MainPID ${unit}) -rno SOURCE,VFS-OPTIONS ${folder}`;
    t.regex(await ssh(HOST, mount), /^\/dev\/loop\d+ rw,/, unit);
  }
});

stage("a server is ACTIVE with a volume, and AppArmor confines it", async (t) => {
  const { id } = await server();
  const { id: volumeId } = await volume();
  const api = await admin();
  await once("attachment", () =>
    api.ask("POST", "compute", `/servers/${id}/os-volume_attachments`, {
      volumeAttachment: { volumeId },
    }),
  );
  await (await guests()).volumeIs(volumeId, "in-use");
  t.is((await api.get<Json>("compute", `/servers/${id}`, "server")).status, "ACTIVE");
  t.regex(await ssh(HOST, `virsh domblklist ${id}`), new RegExp(`volumes/volume-${volumeId}`));
  t.is(await ssh(HOST, "ps -o label:80= -C qemu-system-x86_64"), `libvirt-${id} (enforce)`);
});

stage("a port answers at its floating IP, through the kernel's datapath", async (t) => {
  await throttle(await server());
  const floating = await standIn();
  await answers(floating);
  const ping = collect("ping", ["-n", "-c", "30", floating]);
  const flows = await ssh(HOST, "sleep 5; ovs-dpctl dump-flows system@ovs-system");
  t.true(flows.includes(`dst=${floating}`), flows);
  t.is((await ping).status, 0);
});

stage("after a reboot, the cloud is healthy, the server runs and the port answers", async (t) => {
  const before = await once("boot id", () => bootId(HOST));
  if ((await bootId(HOST)) === before) await cloud(`host reboot ${HOST}`);
  t.regex(await healthy(), PASSED);
  t.not(await bootId(HOST), before);
  const guest = await server();
  await (await guests()).isActive(guest.id);
  t.is(await ssh(HOST, `virsh domstate ${guest.id}`), "running");
  await throttle(guest);
  t.true(await answers(await standIn()));
  const { id, sum } = await volume();
  t.is(await checksum(id), sum);
});

stage("after its system disk is reinstalled, the volume has its data", async (t) => {
  const { id, sum } = await volume();
  await once("replace", async () => {
    await ssh(HOST, "touch /root/old && sync");
    virsh("destroy", HOST);
    await cloud(`host replace ${HOST}`);
  });
  t.regex(await cloud("up --yes"), PASSED);
  t.notRegex(await ssh(HOST, "ls /root"), /old/);
  t.is(await checksum(id), sum);
});

stage("destroy deletes the machine and its disks", async (t) => {
  await cloud("destroy --yes");
  t.throws(() => virsh("domstate", HOST));
  t.deepEqual(fs.readdirSync(inFolder("pool")), []);
});
