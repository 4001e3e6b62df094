import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { type Cloud, resolveSource, withFiles } from "../../components/config";
import { byNetwork } from "../../components/config/layout";
import { contains, spanOf } from "../../components/config/spans";
import { servicesOf } from "../../components/core/catalogue";
import type { Context } from "../../components/core/context";
import { contentOf, stagesOf } from "../../components/engine/contents";
import { layoutRefusals, refusals } from "../../components/guards/layout";
import { links, parseFacts, parseRefusal } from "../../components/guards/precheck/facts";
import { judgeOperators, judgeProviders } from "../../components/guards/precheck/providers";
import { bmcFencing } from "../../components/hosts/fencing";
import { MEMBER } from "../../components/hosts/members";
import { BUILT_IN } from "../../components/services";
import { PACKAGE } from "../../components/util/paths";
import {
  type Options,
  parsedCloud,
  project,
  readStackFile,
  set,
} from "../fixtures/config/fixtures";
import { mayLogIn } from "../../components/hosts/firewall";
import { givenSecrets } from "../../components/config/given-secrets";
import { claimsOf } from "../../components/secrets/versions";
import { planOf } from "./support/plan";
import { documentsOn } from "./support/rendered";

// The layouts of examples/: what their hosts get, their rules, and what a running cloud can't follow.

function options(example: string, changes: Options): Options {
  const all = readStackFile(`examples/${example}.yaml`);
  for (const [option, value] of Object.entries(changes)) set(all, option, value);
  return all;
}

const cloudOf = (example: string, changes: Options = {}): Cloud =>
  parsedCloud(options(example, changes), "site");

/** Files and parameters of all steps of a host. */
function textOn(cloud: Cloud, name: string): string {
  const hosts = cloud.hosts.map((host) => ({
    ...host,
    nics: byNetwork((purpose) => host.ports[cloud.layout[purpose]]?.name ?? ""),
    fencing: host.bmc && bmcFencing(cloud, host.name, host.bmc),
  }));
  const context = { cloud, hosts } as unknown as Context;
  const host = context.hosts.find((each) => each.name === name)!;
  return servicesOf(cloud, host)
    .flatMap((entry) => stagesOf(entry).map((stage) => contentOf(context, entry, stage, host)))
    .flatMap(({ files = {}, params }) => [
      JSON.stringify(params),
      ...Object.entries(files).flatMap(([file, { content }]) => [file, content]),
    ])
    .join("\n");
}

// prettier-ignore
const HOSTS: [example: string, host: string, has: string[], lacks: string[]][] = [
  ["three-servers", "node1", ["ovn-encap-ip=10.20.0.11", "uplink.sh unmap - trunk:brp-trunk:bond0", "reserved_host_cpus = 3", "ip saddr { 10.20.0.11, 10.20.0.12, 10.20.0.13, 10.20.2.0/24 } tcp dport != ", "ip saddr { 10.20.8.0/24 } tcp dport { 22 }", "ExecStartPre=+/usr/local/lib/openstack-ha/cluster_host.py"], ["from_external", '"fence": {']],
  ["twelve-hosts", "ctl1", ["ovn-bridge-mappings=trunk:brp-trunk", 'iifname != "bond0.115"', "password = ${secret:ldap-bind}", "${secret:alert-on-call}", "vault.example.org", "backup_share = 10.20.2.50:/backups"], []],
  ["twelve-hosts", "cmp6", ["ovn-encap-ip=10.20.1.26", "logs.example.org"], ["enable-chassis-as-gw", "ldap-bind"]],
  ["one-bond-two-tiers", "node1", ["enabled_backends = ceph,sata", "default_volume_type = ceph", "profile rbd pool=volumes-sata", '"volumes-sata ssd"', "enable_distributed_floating_ip = true", "ip6 saddr { 2001:db8:140::/64, 2001:db8:1000::/48"], []],
  ["one-bond-two-tiers", "gpu1", ["reserved_host_memory_mb = 9716", "reserved_host_cpus = 2", "uplink.sh stay"], ["enable-chassis-as-gw", "cluster_host.py"]],
  ["one-address", "site1-storage-01a", ["public_network = 10.20.0.0/24", '-part1", OWNER="ceph"'], ["cluster_network"]],
  ["one-address", "site1-compute-01a", ["host = site1-compute-01a"], ["brp-outside"]],
  ["three-bonds", "ctl1", ["cluster_network = 10.20.3.0/24", "physical_network_mtus = campus:1500,research:9000", "ovn-bridge-mappings=campus:brp-campus,research:brp-research", 'iifname != "bond0.115"'], []],
  ["existing-ceph", "ctl1", ["network_vlan_ranges = trunk:1000:1499", "mon_host = 10.20.2.41,", "use_backend openid", "OIDCRedirectURI https://cloud.example.org:5000/v3/redirect_uri"], ["/etc/ceph/ceph.conf", "ceph-admin"]],
  ["existing-ceph", "cmp1", ["images_type = qcow2", "rbd_user = cinder"], ["images_rbd_pool", "openid-client"]],
  ["two-ports", "node1", ["external:br-ex:br0", "password = ${secret:ldap-bind}", "use_tls = false"], ["zz-br0.network"]],
  ["provider-vlans", "hv1", ["filesystem_store_datadir = /srv/images", '"hv4": "qcow2"'], ["/etc/ceph", "/etc/cinder", "secret:ceph"]],
  ["mixed-hardware", "birch", ["uplink.sh stop - external:br-ex:enp4s0", '"cluster": {}'], []],
  ["two-servers", "ctl1", ["enabled_backends = lvm", "backend_host = controllers", "Wants=iscsid.service tgt.service", '"tgt"'], ["/etc/ceph", "HandlePowerKey", "multipathd", "[os_brick]"]],
];

for (const [example, host, has, lacks] of HOSTS) {
  test(`${example}: ${host}`, (t) => {
    const text = textOn(cloudOf(example), host);
    t.deepEqual(
      has.filter((each) => !text.includes(each)),
      [],
    );
    t.deepEqual(
      lacks.filter((each) => text.includes(each)),
      [],
    );
  });
}

test("twelve-hosts needs the secrets that its first comment names", (t) => {
  const text = fs.readFileSync(path.join(PACKAGE, "examples/twelve-hosts.yaml"), "utf8");
  t.deepEqual(
    [...text.matchAll(/^# {3}(\S+)/gm)].map(([, name]) => name).toSorted(),
    ["pacemaker-bmc", ...givenSecrets(cloudOf("twelve-hosts"))].toSorted(),
  );
});

const ARRAY = {
  name: "array",
  driver: "cinder.volume.drivers.pure.PureISCSIDriver",
  multipath: true,
};
const MODEL = { computeGroups: [{ name: "old", cpuModel: "Nehalem" }], "hosts[0].groups": ["old"] };
// prettier-ignore
const ON_REAL_SERVERS: [what: string, changes: Options, has: string[]][] = [
  ["a host with a BMC ignores its power button", {}, ["HandlePowerKey=ignore"]],
  ["without a CPU model, only libvirt compares processors", {}, ["skip_cpu_compare_on_dest = true"]],
  ["with a CPU model, Nova compares them too", MODEL, ["skip_cpu_compare_on_dest = false"]],
  ["2026.1 migrates memory beside the main connection", { release: "2026.1", "security.tls": "required" }, ["live_migration_parallel_connections = 2"]],
  ["2025.1 migrates without a cipher that changes keys", { release: "2025.1", "security.tls": "required" }, ["tls-disabled-cipher = AES-256-GCM"]],
  ["projects get several ranges of VLANs", { "physicalNetworks[0].tenantVlans": "200:209, 300 - 309" }, ["network_vlan_ranges = trunk:200:209,trunk:300:309"]],
  ["an array gets all its paths", { volumeBackends: [ARRAY] }, ["volume_use_multipath = true", "use_multipath_for_image_xfer = true", "Wants=multipathd.service"]],
];

for (const [what, changes, has] of ON_REAL_SERVERS) {
  test(what, (t) => {
    const text = textOn(cloudOf("three-servers", changes), "node1");
    t.deepEqual(
      has.filter((each) => !text.includes(each)),
      [],
    );
  });
}

const SUBNET = "providerNetworks[0].subnets[0]";
const BACKUPS = { services: ["cinder-backup"] };
const S3 = { url: "https://s3.example.org", bucket: "safe", accessKey: "KEY" };
// prettier-ignore
const MISTAKES: [example: string, changes: Options, message: string][] = [
  ["three-servers", { "providerNetworks[0].physicalNetwork": "trnuk" }, "there is no physical network trnuk"],
  ["three-servers", { "physicalNetworks[0].interface": undefined }, "node1 needs a port"],
  ["three-servers", { "physicalNetworks[0].tenantVlans": "100-120" }, "would get the VLAN of the management network"],
  ["three-servers", { "physicalNetworks[0].tenantVlans": "140-150" }, "140 is among the tenantVlans"],
  ["three-servers", { "physicalNetworks[0].tenantVlans": "200-209,125-135" }, "would get the VLAN of the storage network"],
  ["three-servers", { "physicalNetworks[0].tenantVlans": "200-209,209-300" }, "209-300 overlaps with 200-209"],
  ["three-servers", { [`${SUBNET}.gateway`]: "203.0.113.200" }, "contains the gateway"],
  ["three-servers", { [`${SUBNET}.pool.end`]: "203.0.114.1" }, "is not a range of 203.0.113.0/24"],
  ["three-servers", { [`${SUBNET}.cidr`]: "203.0.113.1/24" }, "is not a network"],
  ["three-servers", { [SUBNET]: { cidr: "10.20.0.0/24" } }, "Neutron would give out 10.20.0.11"],
  ["three-servers", { [SUBNET]: { cidr: "2001:db8::/56" } }, "slaac needs a /64"],
  ["three-servers", { "inventory.nics.tunnel": { name: "eno3" } }, "there is no separate tunnel network"],
  ["three-servers", { "networks.tunnel": { cidr: "10.20.0.0/24", mtu: 9000 } }, "but another mtu"],
  ["three-servers", { "vips.public": "203.0.113.10" }, "is not a host address of the management network"],
  ["three-servers", { "ceph.tiers": [{ name: "hdd" }] }, "would fill the disks of the tiers"],
  ["three-servers", { "ceph.deviceClass": "nvme" }, "OSD of the class nvme, got 0"],
  ["three-servers", { volumeBackends: [{ name: "lvm", driver: "cinder.volume.drivers.lvm.LVMVolumeDriver" }] }, "give the role volume to the hosts"],
  ["three-servers", { "physicalNetworks[0].interface": "lo" }, "has the loopback device lo as its port"],
  ["three-bonds", { "physicalNetworks[1].interface": "bond0" }, "both have the interface bond0"],
  ["one-address", { "providerNetworks[0].shared": true }, "compute hosts lack outside"],
  ["one-address", { "neutron.distributedFloatingIps": true }, "need this network on the compute hosts"],
  ["provider-vlans", { "providerNetworks[1].vlan": 201 }, "office is already VLAN 201"],
  ["provider-vlans", { glance: undefined }, "have to share their images"],
  ["provider-vlans", { "nova.disks": "ceph" }, "the cloud has no Ceph"],
  ["existing-ceph", { ceph: undefined }, "Or set ceph.external"],
  ["existing-ceph", { "secrets.ceph-cinder": "key = AQ" }, "not a key of Ceph"],
  ["existing-ceph", { "openid.name": "Default" }, "own accounts are in this domain"],
  ["two-servers", { "volumeBackends[0].options.san_password": "x" }, "would be in clear text"],
  ["two-servers", { "volumeBackends[0].options.a": "b\n[c]" }, "one line for values"],
  ["two-servers", { "vips.public": "10.20.0.10" }, "is not a host address of the api network"],
  ["existing-ceph", { "ceph.external.users.nova": "cinder" }, "Cinder has the same user"],
  ["two-servers", BACKUPS, "no Ceph for its backups of volumes"],
  ["provider-vlans", BACKUPS, "has no volumes to back up"],
  ["two-servers", { ...BACKUPS, volumeBackups: { s3: S3, nfs: { share: "nas:/a" } } }, "expected one place, got nfs and s3"],
  ["three-servers", { ...BACKUPS, volumeBackups: { ceph: { pool: "safe" } } }, "has its own pool and user"],
  ["existing-ceph", { ...BACKUPS, "volumeBackups.ceph.user": "glance" }, "Glance has the same user"],
  ["two-servers", { "networks.migration": { cidr: "10.20.4.0/24" } }, "compute needs the migration network"],
  ["three-servers", { "hosts[0].roles[4]": "volume" }, "volumeBackends has no such backend"],
  ["two-servers", { "hosts[1].roles[1]": "volume" }, "uses its own storage address"],
  ["two-ports", { "ldap.users": "${secret:keystone-admin}" }, "the name of a secret"],
];

for (const [example, changes, expected] of MISTAKES) {
  test(`one error: ${expected}`, (t) => {
    const { message } = t.throws(() => cloudOf(example, changes));
    t.true(message.includes(expected), message);
    t.is(message.split("Fix:").length, 2, message);
  });
}

// prettier-ignore
const UNWISE: [example: string, changes: Options, warning: RegExp][] = [
  ["three-servers", {}, /^$/],
  ["three-servers", { "physicalNetworks[0].tenantVlans": "1000-1100", "neutron.distributedFloatingIps": true }, /port forwarding doesn't reach/],
  ["three-servers", { volumeBackends: [{ name: "nfs", driver: "cinder.volume.drivers.nfs.NfsDriver" }] }, /volumes that QEMU can't open/],
  ["three-servers", { "vips.internal": "10.20.0.9", "vips.public": "10.20.0.9" }, /it is also the internal VIP/],
  ["two-ports", {}, /Corosync can fence/],
  ["three-servers", { "networks.storage": undefined, "networks.replication": { cidr: "10.20.3.0/24" }, "inventory.nics.storage": undefined, "inventory.nics.replication": { name: "eno3" } }, /^(?!.*recovery)/],
  ["three-servers", { firewall: undefined, "security.tls": "off" }, /users can also reach SSH and the internal APIs, which have no TLS/],
  ["three-servers", { firewall: undefined, "security.tls": "required" }, /users can also reach SSH and the internal APIs\. Fix/],
  ["two-servers", { "volumeBackends[0].options.target_ip_address": "10.20.2.21" }, /it is an address of cmp1/],
  ["three-servers", { physicalNetworks: [], providerNetworks: [] }, /no way outside/],
  ["provider-vlans", { "hosts[3].roles": ["controller"] }, /4 controllers survive no more failures than 3/],
  ["mixed-hardware", { "hosts[1].roles": ["controller"] }, /If it fails, floating IPs stop/],
];

for (const [example, changes, warning] of UNWISE) {
  test(`only a warning: ${String(warning)}`, (t) => {
    t.regex(
      resolveSource(withFiles(BUILT_IN, options(example, changes)), {
        project,
        stack: "site",
      }).warnings.join(),
      warning,
    );
  });
}

test("ordinary spellings give the same cloud", (t) => {
  t.deepEqual(
    cloudOf("existing-ceph", {
      "networks.tunnel": { cidr: "10.20.0.0/255.255.255.0" },
      "physicalNetworks[0]": {
        name: "Trunk",
        interface: "br0",
        tenantVlans: "1000:1499",
        onCompute: "yes",
      },
      "providerNetworks[0].vlan": "140",
      "ceph.external.monitors": "10.20.2.41, 10.20.2.42, 10.20.2.43",
      "ceph.external.users.cinder": "client.cinder",
      "neutron.ipv6Pool": "2001:0DB8:0:0::/48",
      "openid.issuer": "https://login.example.org/realms/staff/.well-known/openid-configuration",
    }),
    cloudOf("existing-ceph", { "neutron.ipv6Pool": "2001:db8::/48" }),
  );
});

const ONE_VIP = {
  "vips.internal": "10.20.0.9",
  "vips.public": "10.20.0.9",
  services: ["barbican", "designate", "heat", "manila", "object-storage", "octavia"],
};

for (const tls of ["off", "offered", "required"]) {
  test(`one VIP with TLS ${tls}: services have ports of their own, which are closed to users`, (t) => {
    const text = textOn(cloudOf("three-servers", { ...ONE_VIP, "security.tls": tls }), "node1");
    const numbers = (pattern: RegExp): number[] =>
      [...text.matchAll(pattern)].flatMap(([, list = ""]) => list.split(", ").map(Number));
    const bound = numbers(/^ +bind 10\.20\.0\.9:(\d+)/gm);
    const forUsers = numbers(
      /^ +ip daddr 10\.20\.0\.9 tcp dport \{ ([\d, ]+) \} accept\n +ip daddr 10\.20\.0\.9 tcp dport \{ 53/gm,
    );
    const internal = bound.filter((port) => !forUsers.includes(port));
    const closed = numbers(/^ +tcp dport \{ (.*) \} tcp flags.* drop$/gm);
    t.deepEqual(bound, [...new Set(bound)]);
    t.true(
      forUsers.includes(5000) && [3306, 25000, 28775].every((port) => internal.includes(port)),
    );
    t.deepEqual(
      internal.filter((port) => !closed.includes(port)),
      [],
    );
    // Public URLs have the certificate's name.
    t.deepEqual(
      numbers(/:\/\/10\.20\.0\.9:(\d+)/g).filter((port) => !internal.includes(port)),
      [],
    );
    t.regex(text, /ip saddr \{ 10\.20\.8\.0\/24 \} ip daddr 10\.20\.0\.9 tcp dport \{ 25000,/);
    t.regex(text, /nova_metadata_port = 28775/);
    t.regex(text, /acl outside dst_port lt 25000/);
    t.notRegex(text, /"vip-public|dst 10\.20\.0\.9/);
  });
}

test("Nova's own user in an existing Ceph has the servers' disks, and Cinder's the volumes", (t) => {
  const cloud = cloudOf("existing-ceph", {
    "ceph.external.users.nova": "client.vms",
    "nova.disks": "ceph",
    "hosts[0].roles": ["controller", "compute", "network"],
  });
  for (const host of ["ctl1", "cmp1"]) {
    const text = textOn(cloud, host);
    const [, uuid] = /rbd_secret_uuid = (\S+)\nrbd_user = vms\n/.exec(text)!;
    t.regex(text, new RegExp(`"ceph-nova ${uuid!}"`));
    t.regex(text, /--id vms --pool vms ls/);
    t.regex(text, /\[client\.vms\]\nkey = \$\{secret:ceph-nova\}/);
  }
  const text = textOn(cloud, "ctl1");
  t.regex(
    text,
    /compute\/ceph\.client\.cinder\.keyring\n[^/]*\[client\.cinder\][^/]*\[client\.vms\]/,
  );
  t.regex(text, /"rbd_options":\[[^\]]*"--id","vms"\]/);
  t.regex(text, /"ceph-nova vms vms"/);
  t.notRegex(text, /"ceph-cinder cinder vms"/);
});

// prettier-ignore
const BACKUP_PLACES: [example: string, place: Options | undefined, has: RegExp, secrets: string[]][] = [
  ["existing-ceph", undefined, /backup_ceph_conf = \/etc\/ceph\/openstack-ha\/ceph.conf\nbackup_ceph_pool = backups\nbackup_ceph_user = cinder-backup/, ["ceph-cinder-backup"]],
  ["existing-ceph", { ceph: { pool: "safe", user: "saver" } }, /\[client.saver\]\nkey = \$\{secret:ceph-cinder-backup\}[^]*backup_ceph_pool = safe/, ["ceph-cinder-backup"]],
  ["existing-ceph", { ceph: { user: "cinder" } }, /backup_ceph_user = cinder\n/, []],
  ["two-servers", { nfs: { share: "nas:/backups", options: "vers=4.1" } }, /"nfs-common"[^]*backup_mount_options = vers=4.1\nbackup_share = nas:\/backups/, []],
  ["two-servers", { s3: S3 }, /backup_s3_store_secret_key = \$\{secret:cinder-backup-bucket\}/, ["cinder-backup-bucket"]],
];

for (const [example, volumeBackups, has, secrets] of BACKUP_PLACES) {
  test(`backups of volumes: ${example}, ${JSON.stringify(volumeBackups)}`, (t) => {
    const cloud = cloudOf(example, { ...BACKUPS, volumeBackups });
    const text = textOn(cloud, cloud.hosts[0]!.name);
    t.regex(text, has);
    t.deepEqual(
      givenSecrets(cloud).filter((name) => name.includes("cinder-backup")),
      secrets,
    );
    t.deepEqual(text.match(/(?<=secret:)[\w-]*cinder-backup[\w-]*/g) ?? [], secrets);
  });
}

test("live migration has its network in Nova, QEMU, SSH, the firewall and the certificate", (t) => {
  const cloud = cloudOf("three-servers", {
    "networks.migration": { cidr: "10.20.4.0/24" },
    "inventory.nics.migration": { name: "eno3" },
    "security.tls": "required",
  });
  const text = textOn(cloud, "node1");
  t.regex(text, /live_migration_inbound_addr = 10\.20\.4\.11\n/);
  t.regex(text, /migration_address = "10\.20\.4\.11"/);
  t.regex(text, /^10\.20\.0\.12,10\.20\.4\.12 ssh-ed25519 /m);
  t.regex(text, /ip saddr \{[^}]* 10\.20\.4\.12[^}]*\} tcp dport \{ 49152-49215 \}/);
  t.regex(text, /ip saddr \{[^}]* 10\.20\.4\.0\/24 \} tcp dport \{ 22,/);
  t.deepEqual(claimsOf(cloud, "tls-host-node1")!.names, ["node1", "10.20.0.11", "10.20.4.11"]);
});

const ON_CMP1 = {
  "hosts[1].roles[1]": "volume",
  "volumeBackends[0].options.target_ip_address": undefined,
};

test("a host with the role volume runs LVM itself, and reaches the database", (t) => {
  const cloud = cloudOf("two-servers", { ...ON_CMP1, "security.tls": "required" });
  const [controller, host] = [textOn(cloud, "ctl1"), textOn(cloud, "cmp1")];
  t.regex(host, /\[lvm\]\nbackend_host = cmp1\n[^[]*target_ip_address = "?10\.20\.2\.21\b/);
  t.regex(host, /"backends":\["cmp1@lvm"\]/);
  t.regex(host, /u:cinder:rwx,u:nova:rwx/);
  t.notRegex(host, /\$\{secret:nova\}/);
  t.regex(controller, /ip saddr \{[^}]* 10\.20\.0\.21[^}]*\} tcp dport \{ 3306 \}/);
  t.notRegex(controller, /enabled_backends = lvm|rsc=\\"cinder-backends/);
});

test("beside LVM on hosts, Pacemaker still runs the other backends", (t) => {
  const text = textOn(cloudOf("two-servers", { ...ON_CMP1, "volumeBackends[1]": ARRAY }), "ctl1");
  t.regex(text, /enabled_backends = array\n/);
  t.regex(text, /rsc=\\"cinder-backends/);
});

test.serial(
  "a host with only that role has a plan, which starts LVM's helpers first (slow)",
  async (t) => {
    const plan = await planOf({
      ...readStackFile("Pulumi.laptop.yaml"),
      release: "2026.1",
      security: { tls: "required" },
      hosts: [
        { name: "one", id: 11, roles: ["controller", "compute", "network", "storage", "volume"] },
        { name: "two", id: 12, roles: ["volume"] },
        { name: "three", id: 13, roles: ["compute", "volume"] },
      ],
      volumeBackends: [{ name: "lvm", driver: "cinder.volume.drivers.lvm.LVMVolumeDriver" }],
    });
    for (const host of ["one", "two", "three"]) {
      const steps = documentsOn(plan, host).map(({ step }) => `${step.service}.${step.stage}`);
      const wanted = ["release.configure", "cinder-backends.start", "cinder-lvm.start"];
      t.deepEqual(
        wanted.filter((each) => steps.includes(each)),
        wanted,
        host,
      );
      t.true(steps.indexOf("cinder-backends.start") < steps.indexOf("cinder-lvm.start"), host);
    }
  },
);

test("ranges of both IP versions", (t) => {
  t.true(contains("2001:db8::/32", "2001:db8:1::5-2001:db8:ffff::"));
  t.false(contains("2001:db8::/32", "2001:db9::"));
  t.false(contains("0.0.0.0/0", "::1"));
  for (const text of ["", "10.0.0.1/24", "10.0.0.0/33", "10.0.0.2-10.0.0.1", "::/129"])
    t.is(spanOf(text), undefined);
});

// prettier-ignore
const CHANGES: [example: string, changes: Options, refusal: RegExp][] = [
  ["three-servers", { "networks.storage": undefined, "inventory.nics.storage": undefined }, /monitors can't move/],
  ["three-bonds", { "networks.tunnel": undefined, "inventory.nics.tunnel": undefined }, /tunnels can't move/],
  ["three-servers", { "providerNetworks[0].vlan": 141 }, /can't move to another VLAN/],
  ["three-servers", { physicalNetworks: [], providerNetworks: [] }, /trunk still carries external/],
  ["three-servers", { "hosts[0].addresses.management": "10.20.0.99" }, /know node1 by its management address/],
  ["three-servers", { "nova.disks": "local" }, /drain the host first/],
  ["existing-ceph", { ceph: { enabled: false }, "glance.folder": "/srv" }, /has an existing Ceph cluster/],
  ["existing-ceph", { "ceph.external.pools.images": "other" }, /pools.images/],
  ["existing-ceph", { "openid.name": "other" }, /lose their roles/],
  ["three-servers", ONE_VIP, /has two VIPs, and its internal APIs can't move/],
  ["existing-ceph", { "ceph.external.users.nova": "nova" }, /users.nova: .* Cinder's user/],
  ["two-servers", ON_CMP1, /the volumes of lvm belong to the controller/],
  ["one-address", { "hosts[5].osds[0].database": undefined }, /keeps its database/],
  ["three-servers", { "physicalNetworks[1]": { name: "more", interface: "eno3" }, ceph: { deviceClass: "ssd", tiers: [{ name: "hdd" }] } }, /^$/],
];

for (const [example, changes, refusal] of CHANGES) {
  test(`a running cloud: ${String(refusal)}`, (t) => {
    t.regex(refusals(cloudOf(example), cloudOf(example, changes)).join(), refusal);
  });
}

test("a state without a layout has four networks", (t) => {
  const resources = [
    { urn: "::host-node1", type: MEMBER, outputs: { roles: ["compute"], state: "active" } },
  ];
  t.regex(
    layoutRefusals(cloudOf("three-servers"), { resources, pending: [] }).join(),
    /tunnels can't move from the tunnel network/,
  );
});

test("a drained host with all roles gives up only its servers", (t) => {
  const cloud = cloudOf("three-servers", { "hosts[0].state": "drained" });
  t.deepEqual(servicesOf(cloud, cloud.hosts[0]!), servicesOf(cloud, cloud.hosts[1]!));
  t.deepEqual(textOn(cloud, "node1").match(/"state":"drained".*?\]/g), [
    '"state":"drained","units":["nova-compute.service"]',
  ]);
});

test("the precheck knows which ports can be shared, and who would be locked out", (t) => {
  const cloud = cloudOf("three-servers");
  const found = (kind: string, vlan: number, nic: string, client = "10.20.8.5"): string => {
    const rows = [
      `2: bond0: <UP,LOWER_UP> mtu 1500 \\    ${kind} mode`,
      `3: own@bond0: <UP,LOWER_UP> mtu 1500 \\    vlan protocol 802.1Q id ${vlan}`,
    ];
    const facts = {
      ...parseFacts(`@@ end\n@@ client\n${client} 4000 22`, 0),
      links: links(rows),
      addresses: [{ nic, address: "10.20.0.11" }],
    };
    const all: string[] = [];
    for (const judge of [judgeProviders, judgeOperators])
      judge(cloud, {
        host: cloud.hosts[0]!,
        facts,
        deployed: false,
        at: () => (text) => all.push(text),
      });
    return all.join();
  };
  t.is(found("bond", 110, "own"), "");
  t.is(found("bridge", 140, "bond0"), "");
  t.regex(found("bond", 110, "bond0"), /needs a port without one/);
  t.regex(found("bond", 140, "own"), /own takes VLAN 140/);
  t.regex(found("bond", 110, "own", "10.20.7.5"), /would lock out/);
  t.is(parseRefusal("sh: 1: sudo: not found", 127).problem, "sudo");
});

test("an operator among the servers' addresses has to be named", (t) => {
  const lists = [[], ["203.0.113.0/24"], ["203.0.113.100"]];
  t.deepEqual(
    lists.map((operators) =>
      mayLogIn(cloudOf("three-servers", { firewall: { operators } }), "203.0.113.100"),
    ),
    [false, false, true],
  );
});
