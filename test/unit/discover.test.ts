import test from "ava";
import { Draft } from "../../cli/operations/discover/draft";
import { type Machine, parseMachine } from "../../cli/operations/discover/machine";
import { propose } from "../../cli/operations/discover/propose";
import { optionsOf, parsedCloud, readStackFile } from "../fixtures/config/fixtures";

// What `init` makes of servers. sites/discover.test.ts runs it over SSH.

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

test("a site's own roles and interfaces stay, and it names its VIPs and physical networks itself", (t) => {
  const draft = new Draft();
  const roles = [["controller", "network"], ["compute"]] as const;
  propose(draft, [1, 2].map(server), {
    roles,
    hints: { management: "bond0.130", tunnel: "bond0.110" },
  });
  t.like(optionsOf(String(draft)), {
    networks: { management: { cidr: "10.20.2.0/24" }, tunnel: { cidr: "10.20.0.0/24" } },
    hosts: roles.map((each) => ({ roles: each })),
    physicalNetworks: undefined,
    vips: undefined,
  });
});
