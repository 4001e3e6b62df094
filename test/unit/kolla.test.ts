import * as fs from "node:fs";
import * as path from "node:path";
import test from "ava";
import { rendered } from "../../cli/kolla/template";
import {
  CEPH_CONF,
  converted,
  convertFolder,
  filledIn,
  GLOBALS,
  MULTINODE,
  WITH_CEPH,
  writeSite,
} from "./support/kolla";
import { checkRanges } from "../../cli/kolla/limits";

// `init --from-kolla`, with the real ansible-inventory: the one on PATH, or else the one that it installs.

const IMAGES = { "glance.folder": "/srv/images" };
const CEPH = { "config/glance/ceph.conf": CEPH_CONF };

test.serial(
  "a site gives a stack that lacks only keys and BMCs, and the report has all the rest",
  async (t) => {
    const site = await converted(
      t,
      `${WITH_CEPH}enable_octavia: "yes"
enable_manila: "yes"
enable_magnum: "no"
enable_heat: no
enable_horizon: no
enable_neutron_qos: yes
ceph_cinder_pool_name: "{{ prefix }}-disks"
prefix: old
ceph_nova_user: nova
nova_console: spice
docker_registry_password: hidden`,
      {
        ...CEPH,
        "globals.d/keys.yml": "enable_barbican: true\nprefix: new",
        "all-in-one": "[control]\nlocalhost",
        multinode: `${MULTINODE}[monitoring]\nmon[01:02]\n`,
        "passwords.yml": "database_password: hidden",
        "config/nova.conf": "[DEFAULT]\ncpu_allocation_ratio = 8\n[ironic]\npassword = hidden",
        "config/nova/ceph.client.nova.keyring": "[client.nova]\nkey = hidden",
      },
    );
    const cloud = filledIn(site);
    t.like(cloud, {
      vips: { internal: "192.0.2.9", public: "192.0.2.10" },
      nova: { cpuAllocationRatio: 8, disks: "ceph" },
    });
    t.deepEqual(cloud.services, ["barbican", "octavia"]);
    t.like(cloud.ceph.external, {
      monitors: ["192.0.2.41", "mon2.example.org:7000"],
      pools: { volumes: "new-disks" },
      users: { nova: "nova" },
    });
    t.like(cloud.hosts[2], {
      name: "ctl3",
      roles: ["controller", "network"],
      ssh: { user: "deploy", address: "192.0.2.13" },
    });
    t.regex(site.report, /cmp2 +compute\n[^]*mon02 +left out: it is only in monitoring\n/);
    t.regex(
      site.report,
      /has these: enable_neutron_qos\n.*both clouds: enable_heat, enable_magnum\n.*containers: docker_registry_password\n/,
    );
    t.regex(site.report, /^ {2}prefix +ceph\.external\.pools\.volumes$/m);
    t.true(
      site.report.includes(`features: enable_manila
  off there, but on in the new cloud: enable_horizon
  other settings: nova_console
  groups that give no role: [monitoring]
  config/nova/ceph.client.nova.keyring
  config/nova.conf: ironic.password
  files that were not read: all-in-one, passwords.yml
`),
      site.report,
    );
    t.like(cloud.octavia, { amphora: true, defaultProvider: "amphora" });
    t.notRegex(site.text + site.report, /hidden/);
  },
);

test.serial("files from Windows give the same", async (t) => {
  const saved = (text: string): string => `\ufeff${text.replaceAll("\n", " \r\n")}`;
  const files = {
    "globals.yml": saved(GLOBALS + WITH_CEPH),
    multinode: Buffer.from(saved(MULTINODE), "utf16le"),
    "config/glance/ceph.conf": saved(CEPH_CONF),
  };
  t.deepEqual(await converted(t, "", files), await converted(t, WITH_CEPH, CEPH));
});

test.serial("a folder of inventories, with Ansible's precedence", async (t) => {
  const site = await convertFolder(
    writeSite(t, {
      "globals.yml": `${GLOBALS.replace(/^ne.*\n/gm, "")}enable_neutron_provider_networks: yes\nopenstack_region_name: north`,
      "inventory/10-hosts.yml": `all:
  vars: {ansible_user: deploy}
  children:
    rack.a: {hosts: {cmp1: {ansible_host: 192.0.2.21}, cmp2: {ansible_host: 192.0.2.22, ansible_port: 2222}}}
    control: {hosts: {ctl1: {ansible_host: 192.0.2.11, openstack_region_name: south}}}`,
      "inventory/20-groups.ini":
        "[compute:children]\nrack.a\n[network]\nnet1 ansible_host=192.0.2.15\n[network:vars]\nnetwork_interface=eno7",
      "inventory/30-empty": "# nothing yet\n",
      "inventory/group_vars/control.yml": "network_interface: eno1",
      "inventory/group_vars/network": "neutron_external_interface: eno2",
      "inventory/group_vars/compute/ports.yml":
        "network_interface: ens1\nneutron_external_interface: ens2",
      "inventory/group_vars/rack.a.yml": "network_interface: eno1",
      "inventory/host_vars/cmp2.yml": "network_interface: ens5",
    }),
  );
  const { hosts, region } = filledIn(site);
  t.is(region, "north");
  t.deepEqual(
    hosts.map(({ name, ports, providerPorts, ssh }) => [
      name,
      ports.management!.name,
      providerPorts.physnet1,
      ssh.port,
    ]),
    [
      ["ctl1", "eno1", undefined, 22],
      ["net1", "eno7", "eno2", 22],
      ["cmp1", "eno1", "ens2", 22],
      ["cmp2", "ens5", "ens2", 2222],
    ],
  );
  t.regex(site.marks, /^hosts: CHECK: this file follows the inventory's network_interface, but/m);
});

test.serial(
  "no script, plugin or lookup of the site runs, and what is encrypted is marked",
  async (t) => {
    const folder = writeSite(t, {});
    const ran = path.join(folder, "ran");
    const python = `open(${JSON.stringify(ran)}, "w")\n`;
    const site = await convertFolder(
      writeSite(t, {
        "globals.yml": `${GLOBALS}enable_octavia: "{{ lookup('pipe', 'touch ${ran}') }}"\nopenstack_region_name: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  6162`,
        "ansible.cfg": "[defaults]\nvars_plugins = inventory/vars_plugins",
        "inventory/hosts": MULTINODE,
        "inventory/dynamic": `#!/bin/sh\ntouch ${ran}`,
        "inventory/cloud.yml": "plugin: constructed",
        "inventory/vars_plugins/own.py": python,
        "inventory/group_vars/all/vault.yml": "$ANSIBLE_VAULT;1.1;AES256\n6162",
      }),
    );
    t.false(fs.existsSync(ran));
    for (const mark of [
      /dynamic is a script/,
      /cloud.yml is a script, or needs a plugin/,
      /vault.yml is encrypted/,
      /openstack_region_name, enable_octavia: can't work out/,
    ])
      t.regex(site.marks, mark);
  },
);

test.serial("what the files don't tell is a gap", async (t) => {
  const site = await converted(t, "", {
    "globals.yml":
      "kolla_internal_vip_address: 192.0.2.9\ntunnel_interface: eno3\nenable_designate: yes",
    multinode: `[control]
ctl1 ansible_user='{{ login }}'
ctl2 ansible_host=198.51.100.32 ansible_ssh_common_args='-J gate'
[compute]
192.0.2.21`,
  });
  t.deepEqual(
    [...site.marks.matchAll(/^(\S+): FILL IN/gm)]
      .map(([, option]) => option!)
      .filter((option) => !/hostKey|bmc/.test(option)),
    [
      "networks.tunnel.cidr",
      "inventory.nics.management",
      "inventory.ssh.bastion",
      "hosts[0].addresses.management",
      "hosts[0].ssh.user",
      "hosts[1].addresses.management",
      "hosts[2].name",
      "hosts[2].addresses.tunnel",
      "firewall.operators",
      "physicalNetworks[0].interface",
      "providerNetworks",
      "glance.folder",
      "designate.nameserver",
    ],
  );
  t.like(site.options.hosts, [{ name: "ctl1" }, { ssh: { address: "198.51.100.32" } }, { id: 21 }]);
  t.regex(
    site.marks,
    /hosts: CHECK: a cloud needs one controller or three.*\n.*the group network is empty/,
  );
  t.deepEqual(site.options.vips, { internal: "192.0.2.9", public: "192.0.2.9" });
  t.notRegex(site.text, /eth[01]|\{\{/);
});

test.serial("separate networks, MTUs, VLANs and names", async (t) => {
  const site = await converted(t, "", {
    "globals.yml": `kolla_internal_vip_address: 192.0.2.9
kolla_external_vip_address: 198.51.100.10
kolla_external_fqdn: cloud.example.org
network_interface: bond0.110
kolla_external_vip_interface: bond0.115
tunnel_interface: bond0.120
storage_interface: "{{ tunnel_interface }}"
neutron_external_interface: eno3,bond0.110
enable_designate: yes
designate_ns_record: [ns1.example.org.]
neutron_dns_domain: vm.example.org.`,
    "config/neutron.conf": "[DEFAULT]\nglobal_physnet_mtu = 9000",
    "config/neutron/ml2_conf.ini":
      "[ml2]\npath_mtu = 8000\nphysical_network_mtus = physnet2:1500\n[ml2_type_vlan]\nnetwork_vlan_ranges = physnet1:200:299,physnet2,physnet1:400:409",
  });
  const gaps = [...site.marks.matchAll(/^(hosts\[(\d)\]\.addresses\.(\w+)): FILL IN/gm)];
  const cloud = filledIn(site, {
    ...IMAGES,
    ...Object.fromEntries(
      gaps.map(([, option, i, network]) => [
        option!,
        `${network === "api" ? "198.51.100" : "10.1.0"}.5${i!}`,
      ]),
    ),
    "networks.tunnel.cidr": "10.1.0.0/24",
    "networks.storage.cidr": "10.1.0.0/24",
    "tls.certificate": "tls/production.example.pem",
    "tls.authority": "tls/production.example.pem",
  });
  t.is(gaps.length, 8);
  t.like(cloud, {
    layout: { api: "api", storage: "tunnel" },
    networks: { tunnel: { mtu: 8000 } },
    physicalNetworks: [
      { interface: "eno3", mtu: 9000, onCompute: true, tenantVlans: "200-299,400-409" },
      { mtu: 1500, onCompute: false },
    ],
    tls: { name: "cloud.example.org" },
    designate: { nameserver: "ns1.example.org" },
    neutron: { domain: "vm.example.org" },
  });
  t.regex(
    site.marks,
    /^physicalNetworks\[1\]\.interface: CHECK: this port has an address on ctl1/m,
  );
});

test.serial("live migration keeps its network", async (t) => {
  const site = await converted(t, "migration_interface: eno4", {
    "host_vars/cmp1.yml": "migration_interface_address: 10.4.0.51",
  });
  t.regex(site.marks, /^hosts\[4\]\.addresses\.migration: FILL IN: the address of cmp2 on eno4/m);
  const { hosts, networks } = filledIn(site, IMAGES);
  t.is(networks.migration.cidr, "10.4.0.0/24");
  t.like(hosts[3], {
    addresses: { migration: "10.4.0.51" },
    ports: { migration: { name: "eno4" } },
  });
});

test.serial("a public VIP outside of all networks is marked", async (t) => {
  const { marks } = await converted(t, "", {
    "globals.d/vip.yml": "kolla_external_vip_address: 198.51.100.10",
  });
  t.regex(
    marks,
    /^networks\.management: CHECK: the public VIP 198\.51\.100\.10 is on its interface/m,
  );
});

test.serial("NFS stays NFS, and an array keeps its options but not its password", async (t) => {
  const site = await converted(
    t,
    "enable_cinder: yes\nenable_cinder_backend_nfs: yes\nglance_file_datadir_volume: /srv/images\nnas: 192.0.2.51",
    {
      multinode: `${MULTINODE}[storage:children]\ncontrol`,
      "config/nfs_shares": "# two servers\n192.0.2.50:/volumes\n{{ nas }}:/volumes -o vers=4.1\n",
      "config/cinder/cinder-volume.conf":
        "[DEFAULT]\nenabled_backends = nfs-1, Big_Array\n[Big_Array]\nvolume_driver = vendor.Driver\nsan_ip = 192.0.2.60\nsan_password = hidden",
    },
  );
  const { ceph, glance, hosts, volumeBackends } = filledIn(site);
  t.deepEqual(
    [ceph.enabled, glance.folder, hosts[0]!.roles],
    [false, "/srv/images", ["controller", "network"]],
  );
  t.like(volumeBackends, [
    { name: "nfs", options: { nas_host: "192.0.2.50", nas_share_path: "/volumes" } },
    { name: "nfs-2", options: { nas_host: "192.0.2.51", nas_mount_options: "vers=4.1" } },
    {
      name: "big-array",
      driver: "vendor.Driver",
      options: { san_ip: "192.0.2.60" },
      secrets: ["san_password"],
    },
  ]);
  t.notRegex(site.text + site.report, /hidden|backs up/);
});

const LVM = "enable_cinder: yes\nenable_cinder_backend_lvm: yes\ncinder_volume_group: vg0\n";

test.serial("LVM stays LVM", async (t) => {
  const site = await converted(t, LVM, {
    multinode: ["control", "compute", "network", "storage"]
      .map((group) => `[${group}]\nctl1 ansible_host=192.0.2.11\n`)
      .join(""),
  });
  t.like(filledIn(site), {
    ceph: { enabled: false },
    volumeBackends: [{ name: "lvm", options: { volume_group: "vg0" } }],
  });
  t.notRegex(site.marks, /volumeBackends/);
});

test.serial("more pools become tiers, and other differences in Ceph are marked", async (t) => {
  const site = await converted(
    t,
    `cinder_backend_ceph: yes
cinder_ceph_backends:
  - {name: rbd-1, cluster: ceph, enabled: "{{ cinder_backend_ceph | bool }}"}
  - {name: fast, cluster: ceph, pool: nvme, enabled: true}
  - {name: old, cluster: ceph, pool: hdd, enabled: false}`,
    CEPH,
  );
  const { ceph, nova } = filledIn(site);
  t.deepEqual([ceph.tiers, nova.disks], [[{ name: "fast", pool: "nvme" }], "local"]);
  t.regex(site.marks, /^ceph: CHECK: the old cloud keeps its images elsewhere/m);
});

test.serial("backups of volumes stay where they are", async (t) => {
  const backups = async (globals: string, more = {}): Promise<unknown> => {
    const cloud = filledIn(
      await converted(t, `${WITH_CEPH}enable_cinder: yes\n${globals}`, CEPH),
      more,
    );
    return cloud.services.includes("cinder-backup") && cloud.volumeBackups;
  };
  t.deepEqual(await backups("ceph_cinder_backup_pool_name: safe"), {
    ceph: { pool: "safe", user: "cinder-backup" },
  });
  t.deepEqual(await backups("cinder_backup_driver: nfs\ncinder_backup_share: nas:/backups"), {
    nfs: { share: "nas:/backups" },
  });
  t.deepEqual(
    await backups("cinder_backup_driver: s3\ns3_url: https://s3.example.org\ns3_bucket: safe", {
      "volumeBackups.s3.accessKey": "KEY",
    }),
    { s3: { url: "https://s3.example.org", bucket: "safe", accessKey: "KEY" } },
  );
  t.false(await backups("enable_cinder_backup: no"));
});

test.serial("the hosts with LVM get the role volume, also one that has no other", async (t) => {
  const site = await converted(t, LVM, {
    multinode: `${MULTINODE}[storage]\ncmp2\nsto1 ansible_host=192.0.2.31`,
  });
  const { hosts, volumeBackends } = filledIn(site, IMAGES);
  t.like(hosts.slice(3), [
    { roles: ["compute"] },
    { roles: ["compute", "volume"] },
    { name: "sto1", roles: ["volume"] },
  ]);
  t.like(volumeBackends, [{ name: "lvm", options: { volume_group: "vg0" } }]);
});

test.serial("--inventory names several, and a link to an inventory is no second one", async (t) => {
  const folder = writeSite(t, {
    "globals.yml": GLOBALS,
    multinode: MULTINODE,
    "more/hosts": "[compute]\ncmp3",
  });
  fs.symlinkSync("multinode", path.join(folder, "hosts"));
  t.is(((await convertFolder(folder)).options.hosts as unknown[]).length, 5);
  const both = await convertFolder(
    folder,
    path.join(folder, "multinode"),
    path.join(folder, "more"),
  );
  t.is((both.options.hosts as unknown[]).length, 6);
});

test.serial(
  "ranges and aliases past a limit are refused before Ansible expands them",
  async (t) => {
    for (const hosts of ["n[1:99999999]", "r[a:z]n[01:40]:2222", "a[1:600]\nb[1:600] x=1"])
      await t.throwsAsync(converted(t, "", { multinode: `[control]\nctl1\n[compute]\n${hosts}` }), {
        message: /multinode:[45]: expected at most 1000 hosts, got ranges with more\. Fix/,
      });
    const bomb = [...Array(9).keys()].map((i) => `a${i + 1}: &a${i + 1} [${`*a${i},`.repeat(9)}]`);
    await t.throwsAsync(converted(t, ["a0: &a0 1", ...bomb].join("\n")), {
      message: /globals.yml:\d+: this expands to more than 200000 values/,
    });
    t.throws(
      () => {
        checkRanges("compute:\n  hosts:\n    n[0:1000]:", "hosts.yml");
      },
      {
        message: /^hosts.yml:3: /,
      },
    );
    t.notThrows(() => {
      checkRanges(
        "[a:children]\nn[1:1000]\nn[1:500] key=k[0:4096]\nn[1:999:2]\n# n[1:5000]\nv: '{{ x[0:4096] }}'",
        "hosts",
      );
    });
  },
);

test.serial("a missing, broken or second file is one error, without its content", async (t) => {
  await t.throwsAsync(convertFolder(writeSite(t, {})), { message: /expected globals.yml/ });
  await t.throwsAsync(converted(t, "a: b: hidden"), {
    message: /^--from-kolla: \S+globals.yml: Ansible can't read it near line 5\. Fix(?!.*hidden)/,
  });
  await t.throwsAsync(converted(t, "", { multinode: "[control]\nctl1 hidden" }), {
    message: /multinode: Ansible can't read it(?!.*hidden)/,
  });
  await t.throwsAsync(converted(t, "", { multinode: "[control]\n[compute]\ncmp1" }), {
    message: /expected hosts in the group control/,
  });
  await t.throwsAsync(converted(t, "", { old: MULTINODE }), {
    message: /got multinode, old\. Fix: .*--inventory/,
  });
  await t.throwsAsync(convertFolder(writeSite(t, { "globals.yml": "" }), "nowhere"), {
    message: /^--inventory: expected a file or folder nowhere/,
  });
});

test("a template has Jinja's value, or none", (t) => {
  const variables: Record<string, unknown> = {
    yes: "yes",
    no: "no",
    agent: "ovn",
    map: { id: 110 },
  };
  const values: [string, unknown][] = [
    ["bond0.{{ map.id }}", "bond0.110"],
    ["{{ yes | bool and not no | bool }}", true],
    ["{{ (no | bool or agent != 'ovn') }}", false],
    ["{{ 'a' if agent == 'ovn' else 'b' }}", "a"],
    ["{{ unset | default('eno1') }}", "eno1"],
    ["{{ unset }}", undefined],
    ["{{ unset | bool or yes }}", undefined],
    ["{{ agent | upper }}", undefined],
    ["{{ agent ~ '-' ~ map['id'] }}", "ovn-110"],
    ["{{ agent in ['ovn', 'other'] and 'x' not in agent }}", true],
    ["{{ unset is defined or [] | length }}", 0],
    ["{{ 'a' if [] else 'b' }}", "b"],
    ["{{ agent + 'x' }}", undefined],
    ["{{ ansible_default_ipv4 | default('eth0') }}", undefined],
    ["a{% if no | bool %}b{% else %}{% if yes %}c{% endif %}{% endif %}", "ac"],
    ["{% if unset %}a{% endif %}", undefined],
    ["{% for each in map %}a{% endfor %}", undefined],
  ];
  for (const [template, value] of values)
    t.is(
      rendered(template, (name) => variables[name] ?? null),
      value,
      template,
    );
});
