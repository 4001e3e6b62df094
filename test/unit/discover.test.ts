import * as fs from "node:fs";
import * as path from "node:path";
import test, { type ExecutionContext } from "ava";
import { describeSite } from "../../cli/operations/discover";
import { Inventory } from "../../cli/operations/discover/ansible";
import { Draft } from "../../cli/operations/discover/draft";
import { type Machine, parseMachine } from "../../cli/operations/discover/machine";
import { propose } from "../../cli/operations/discover/propose";
import { optionsOf, parsedCloud, readStackFile, set } from "../fixtures/config/fixtures";
import { temporaryFolder } from "./support/runner";

// What `init` makes of servers and of kolla-ansible's files. sites/discover.test.ts runs it over SSH.

const KEYS = parsedCloud(readStackFile("examples/provider-vlans.yaml"), "site").hosts.map(
  ({ ssh }) => ssh.hostKey!,
);

function server(n: number): Machine {
  const link = (name: string, mtu: number, more: string, details: string): string =>
    `2: ${name}: <BROADCAST,UP,LOWER_UP> mtu ${mtu} ${more}\\    link/ether 02:00:00:00:0${n}:01 \\    ${details} `;
  return parseMachine(`@@ login
deploy 10.20.8.5 40000 10.20.0.1${n} 22
@@ hostname
Node${n}.example.org
@@ key
${KEYS[n - 1]!} root@node
@@ links
${link("eno1", 9000, "master bond0 ", "bond_slave")}
${link("eno2", 9000, "master bond0 ", "bond_slave")}
${link("bond0", 9000, "", "bond")}
${link("bond0.110@bond0", 1500, "", "vlan protocol 802.1Q id 110")}
${link("bond0.130@bond0", 9000, "", "vlan protocol 802.1Q id 130")}
${link("docker0", 1500, "", "bridge")}
@@ addresses
5: bond0.130    inet 10.20.2.5${n}/24
6: bond0.110    inet 10.20.0.1${n}/24
7: docker0    inet 172.17.0.1/16
@@ taken
10.20.0.5
@@ routes
default via 10.20.0.1 dev bond0.110
@@ has
kvm
openvswitch
@@ processors
64
@@ bmc
IP Address Source       : Static Address
IP Address              : 0.0.0.0
IP Address              : 10.20.9.1${n}
@@ disks
/dev/disk/by-id/ata-SYSTEM 8:0 480000000000 sda1 / gpt data
/dev/disk/by-id/ata-EMPTY 8:16 4000000000000
/dev/disk/by-id/ata-TINY 8:32 1000000000
/dev/disk/by-id/wwn-0x${n} 8:16 4000000000000`);
}

function proposed(...numbers: number[]): string {
  const draft = new Draft();
  propose(draft, numbers.map(server));
  return String(draft);
}

test("servers with one bond give a valid stack without an edit", (t) => {
  const text = proposed(1, 2, 3, 4);
  const cloud = parsedCloud(optionsOf(text), "site");
  t.like(cloud, {
    layout: { tunnel: "management", storage: "storage" },
    networks: { storage: { vlan: 130, mtu: 9000 } },
    vips: { internal: "10.20.0.6" },
  });
  t.like(cloud.hosts, [
    {
      name: "node1",
      id: 11,
      roles: ["controller", "compute", "network", "storage"],
      addresses: { storage: "10.20.2.51" },
      bmc: { address: "10.20.9.11" },
      ssh: { user: "deploy", hostKey: KEYS[0] },
      ports: {
        management: { name: "bond0.110", mac: "02:00:00:00:01:01", bond: ["eno1", "eno2"] },
      },
      providerPorts: { trunk: "bond0" },
    },
  ]);
  t.deepEqual(
    [cloud.hosts[3]!.roles, cloud.hosts[3]!.disks],
    [["compute", "storage"], ["/dev/disk/by-id/wwn-0x4"]],
  );
  t.regex(text, /# Left out: \S+SYSTEM \(sda1/);
});

test("two servers get one controller, and a server that is named twice is an error", (t) => {
  t.false(parsedCloud(optionsOf(proposed(1, 2)), "site").highAvailability);
  t.throws(() => proposed(1, 2, 1), { message: /both named Node1/ });
});

const KOLLA = {
  "globals.yml": `kolla_internal_vip_address: "{{ vip }}"
vip: 10.20.0.9
kolla_external_vip_address: 192.0.2.10
kolla_external_vip_interface: bond0.115
network_interface: bond0.110
neutron_external_interface: eno3,eno4
enable_octavia: "yes"
enable_manila: "yes"
enable_magnum: "no"
enable_heat: no
cinder_backend_ceph: yes
ceph_cinder_pool_name: disks
docker_registry_password: hidden`,
  "globals.d/keys.yml": "enable_barbican: true",
  "all-in-one": "[control]\nlocalhost",
  multinode: `[control]
ctl1 ansible_host=10.20.0.11 # first
ctl2 ansible_host="10.20.0.12"
ctl3 ansible_host=10.20.0.13 ansible_port=2222
[network:children]
control
[storage:children]
control
[compute]
cmp1 ansible_host=10.20.0.21 network_interface=eth0
[monitoring]
mon[01:02]
[all:vars]
ansible_user = deploy`,
  "config/cinder/ceph.conf":
    "[global]\n\tfsid = 0b6e7a52-3c1d-4f0e-9a57-2d8c4e6f1a30\n\tmon_host = [v2:10.20.2.41:3300/0,v1:10.20.2.41:6789/0]",
};

function fromKolla(
  t: ExecutionContext,
  files: Record<string, string>,
  saved = (text: string) => text,
) {
  const folder = temporaryFolder(t);
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), saved(text));
  }
  return describeSite({ fromKolla: folder });
}

test("kolla-ansible's files give a stack that lacks only keys and BMCs, and a list of the rest", async (t) => {
  const { text, report } = await fromKolla(t, KOLLA);
  const options = optionsOf(text);
  for (const [i, key] of KEYS.entries()) {
    set(options, `hosts[${i}].ssh.hostKey`, key);
    set(options, `hosts[${i}].bmc`, { address: `10.20.9.1${i}` });
  }
  const cloud = parsedCloud(options, "site");
  t.deepEqual(
    [cloud.services, cloud.vips, cloud.hosts[2]!.roles],
    [
      ["barbican", "octavia"],
      { internal: "10.20.0.9", public: "192.0.2.10" },
      ["controller", "network"],
    ],
  );
  t.like(cloud.ceph.external, { monitors: ["10.20.2.41"], pools: { volumes: "disks" } });
  t.like(cloud.hosts[2], {
    ssh: { user: "deploy", port: 2222 },
    providerPorts: { physnet2: "eno4" },
  });
  t.regex(
    report,
    /features: manila\n.*options: docker_registry_password\n.*: network_interface\n.*: mon01, mon02\n/,
  );
  t.notRegex(text + report, /hidden/);
  t.deepEqual(await fromKolla(t, KOLLA, (each) => `\ufeff${each.replaceAll("\n", " \r\n")}`), {
    text,
    report,
  });
});

test("a missing, broken or second file is one error", async (t) => {
  await t.throwsAsync(fromKolla(t, {}), { message: /expected globals.yml/ });
  await t.throwsAsync(fromKolla(t, { ...KOLLA, "globals.yml": "a: [" }), {
    message: /^--from-kolla: globals.yml: .* line 1.*Fix/,
  });
  await t.throwsAsync(fromKolla(t, { ...KOLLA, old: KOLLA.multinode }), {
    message: /got all-in-one, multinode, old/,
  });
});

test("an inventory can be YAML", (t) => {
  const inventory = new Inventory(
    "all:\n  children:\n    control:\n      hosts:\n        node-[a:b]:\n      vars: {ansible_user: deploy}",
  );
  t.deepEqual(
    [inventory.members("control"), inventory.variables("node-b")],
    [["node-a", "node-b"], { ansible_user: "deploy" }],
  );
});
