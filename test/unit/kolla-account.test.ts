import test from "ava";
import { describeSite } from "../../cli/describe-site";
import { parseIni } from "../../cli/kolla/ini";
import { readFiles } from "../../cli/kolla/site";
import type { Machine } from "../../cli/operations/discover/machine";
import { HOST_KEY } from "../fixtures/config/fixtures";
import { described } from "./support/kolla-account";
import {
  CEPH_CONF,
  converted,
  filledIn,
  GLOBALS,
  MULTINODE,
  SMALL,
  WITH_CEPH,
  writeSite,
} from "./support/kolla";

// `init --from-kolla` accounts for its whole input. `converted` checks each report against its stack file.

const CEPH = { "config/glance/ceph.conf": CEPH_CONF };
const LVM = "enable_cinder: yes\nenable_cinder_backend_lvm: yes\ncinder_volume_group: vg0\n";
const LVM_DRIVER = "volume_driver = cinder.volume.drivers.lvm.LVMVolumeDriver";

/** The names in the line of the report that begins with these words. */
const listed = (report: string, words: string): string[] | undefined =>
  new RegExp(`^ {2}${words}.*?: (.*)`, "m").exec(report)?.[1]!.split(", ");

test.serial("enabled_backends replaces kolla-ansible's backends (slow)", async (t) => {
  const site = await converted(t, `${LVM}enable_cinder_backend_nfs: yes`, {
    multinode: SMALL,
    "config/cinder/cinder-volume.conf": `[DEFAULT]
enabled_backends = fast
[fast]
${LVM_DRIVER}
volume_group = vg-fast
target_helper = lioadm
[spare]
${LVM_DRIVER}`,
  });
  const { volumeBackends } = filledIn(site);
  t.deepEqual(
    volumeBackends.map(({ name, options }) => [name, options]),
    [["fast", { target_helper: "tgtadm", volume_group: "vg-fast" }]],
  );
  t.deepEqual(listed(site.report, "replaced"), [
    "cinder_volume_group",
    "enable_cinder_backend_lvm",
    "enable_cinder_backend_nfs",
  ]);
  t.deepEqual(listed(site.report, "config/"), ["fast.target_helper", "spare.volume_driver"]);
});

test.serial("a host's own file, and a condition, decide on its backends (slow)", async (t) => {
  const site = await converted(t, LVM, {
    multinode: `${MULTINODE}[storage]\ncmp1\ncmp2`,
    "config/cinder.conf": `[lvm-1]
{% if inventory_hostname in groups['storage'] %}
volume_group = shared
{% else %}
volume_group = never
{% endif %}
[unused]
volume_driver = vendor.Driver`,
    "config/cinder/cmp2/cinder.conf": `[DEFAULT]\nenabled_backends = lvm-1,ssd\n[ssd]\n${LVM_DRIVER}\nvolume_group = ssd`,
  });
  t.deepEqual(
    filledIn(site, { "glance.folder": "/srv/images" }).volumeBackends.map(
      ({ options }) => options.volume_group,
    ),
    ["shared", "ssd"],
  );
  t.regex(site.marks, /^volumeBackends\[1\]\.driver: CHECK: .* this volume group, also cmp1$/m);
});

test.serial("an override wins over the setting that it replaces (slow)", async (t) => {
  const site = await converted(
    t,
    `${WITH_CEPH}enable_cinder: yes\nceph_cinder_pool_name: unused\nnova_compute_virt_type: kvm`,
    {
      ...CEPH,
      "config/global.conf": "[DEFAULT]\nglobal_physnet_mtu = 9000",
      "config/cinder.conf": "[DEFAULT]\nbackup_ceph_pool = safe\n[rbd-1]\nrbd_pool = disks",
      "config/glance/glance-api.conf": "[rbd]\nrbd_store_user = pictures",
      "config/nova/nova-compute.conf": "[libvirt]\nimages_type = qcow2\nvirt_type = qemu",
      "config/neutron/openvswitch_agent.ini": "[ovs]\nbridge_mappings = provider:br-ex",
      "config/neutron/ml2_conf.ini": "[ml2_type_vlan]\nnetwork_vlan_ranges = provider,other:5:9",
    },
  );
  t.like(filledIn(site), {
    ceph: { external: { pools: { volumes: "disks" }, users: { glance: "pictures" } } },
    volumeBackups: { ceph: { pool: "safe" } },
    nova: { disks: "local", virtType: "qemu" },
    physicalNetworks: [{ name: "provider", mtu: 9000 }],
  });
  t.deepEqual(listed(site.report, "replaced"), [
    "ceph_cinder_pool_name",
    "nova_backend_ceph",
    "nova_compute_virt_type",
  ]);
  t.regex(site.marks, /^physicalNetworks: CHECK: ml2_conf.ini also names other,/m);
});

test.serial("a site that has Ceph only in its overrides keeps it (slow)", async (t) => {
  const site = await converted(t, "enable_cinder: yes\nenable_cinder_backup: no", {
    ...CEPH,
    "config/glance.conf":
      "[glance_store]\ndefault_store = rbd\nrbd_store_pool = a\nrbd_store_user = glance",
    "config/cinder.conf":
      "[DEFAULT]\nenabled_backends = own\n[own]\nvolume_driver = cinder.volume.drivers.rbd.RBDDriver\nrbd_pool = b\nrbd_user = cinder\nrbd_secret_uuid = {{ cinder_rbd_secret_uuid }}",
    "config/nova.conf": "[libvirt]\nimages_type = rbd\nimages_rbd_pool = c",
  });
  t.deepEqual(filledIn(site).ceph.external!.pools, { images: "a", volumes: "b", vms: "c" });
  t.notRegex(site.marks, /template/);
});

test.serial(
  "a cloud without volumes is marked, because the import needs them (slow)",
  async (t) => {
    for (const globals of ["", `${LVM}enable_cinder: no`]) {
      const { marks, options } = await converted(t, globals, { multinode: SMALL });
      t.is(options.volumeBackends, undefined);
      t.regex(marks, /^ceph: CHECK: this cloud has no volumes, and `.\/cloud import` needs them/m);
    }
  },
);

test.serial("a VIP that is a host's own address is a gap (slow)", async (t) => {
  const vips = async (globals: string, multinode = SMALL): Promise<unknown[]> => {
    const { options } = await converted(t, "", { "globals.d/vip.yml": globals, multinode });
    return [options.vips, (options.hosts as { id: number }[])[0]!.id];
  };
  const none = { internal: null, public: null };
  t.deepEqual(await vips("kolla_internal_vip_address: 192.0.2.11\nenable_haproxy: no"), [none, 11]);
  t.deepEqual(await vips("kolla_external_vip_address: 192.0.2.21"), [
    { internal: "192.0.2.9", public: null },
    11,
  ]);
  t.deepEqual(await vips("enable_haproxy: no", "[control]\nlocalhost\n[compute]\nlocalhost"), [
    none,
    9,
  ]);
});

test.serial("a switch is built in only if the new cloud has its feature (slow)", async (t) => {
  const { options, report } = await converted(
    t,
    `${LVM}enable_octavia: "no"
enable_designate: "no"
enable_horizon_designate: "{{ enable_designate | bool }}"
enable_horizon_octavia: "{{ enable_octavia | bool }}"
enable_horizon_heat: "{{ enable_heat | bool }}"
enable_octavia_jobboard: "{{ enable_octavia | bool and 'amphora' in octavia_provider_drivers }}"
octavia_network_type: tenant
neutron_ovn_distributed_fip: yes
kolla_internal_fqdn: "{{ kolla_internal_vip_address }}"
enable_prometheus: "yes"
enable_prometheus_cadvisor: "yes"
enable_prometheus_blackbox_exporter: "yes"
enable_masakari: "yes"
enable_cinder_backup: "yes"`,
    { multinode: SMALL },
  );
  t.deepEqual(options.services, ["heat"]);
  t.deepEqual(listed(report, "the new cloud has these"), [
    "enable_cinder",
    "enable_horizon_heat",
    "enable_prometheus",
  ]);
  t.deepEqual(listed(report, "services and features"), [
    "enable_cinder_backup",
    "enable_masakari",
    "enable_prometheus_blackbox_exporter",
    "enable_prometheus_cadvisor",
  ]);
  t.deepEqual(listed(report, "off in both"), [
    "enable_designate",
    "enable_horizon_designate",
    "enable_horizon_octavia",
    "enable_octavia",
    "enable_octavia_jobboard",
  ]);
  t.deepEqual(listed(report, "without an effect"), [
    "kolla_internal_fqdn",
    "neutron_ovn_distributed_fip",
    "octavia_network_type",
  ]);
});

test.serial(
  "blockers, unknown settings, and files without an effect are named (slow)",
  async (t) => {
    const { marks, report } = await converted(
      t,
      `enable_neutron_sriov: yes
tunnel_address_family: ipv6
enable_ironic: no
enable_barbicn: yes
uplink_tag: 5
openstack_region_name: "{{ om_rpc_vhost | default('north') }}"`,
      {
        multinode: `${MULTINODE}[monitoring]\nmon1 grafana_admin_username=me\n[compute:vars]\nnetwork_interface=eno9`,
        "globals.d/more.json": '{"enable_designate": true}',
        "globals.d/old.yml.bak": "enable_octavia: yes",
        "group_vars/computes.yml": "tunnel_interface: eno5",
        "config/nova.conf": "[DEFAULT]\nreserved_host_cpus = {{ 1 + 1 }}\n\nSomeText",
        "config/keystone/domains/keystone.staff.conf": "[ldap]\nurl = ldap://ldap.example.org",
      },
    );
    t.regex(
      report,
      /^Blockers.*\n {2}no IPv6 .*: tunnel_address_family\n {2}no SR-IOV ports: enable_neutron_sriov\nHosts/,
    );
    t.deepEqual(listed(report, "unknown to"), ["enable_barbicn", "uplink_tag"]);
    t.deepEqual(listed(report, "only for hosts"), ["grafana_admin_username"]);
    t.deepEqual(listed(report, "config/nova.conf"), ["line 4"]);
    t.deepEqual(listed(report, "files that"), ["globals.d/old.yml.bak", "group_vars"]);
    for (const mark of [
      /^backend: CHECK: enable_neutron_sriov: the new cloud has no SR-IOV/m,
      /^designate.nameserver: FILL IN/m,
      /openstack_region_name, config\/nova.conf DEFAULT.reserved_host_cpus: can't work out/,
      /the globals, which override the inventory's network_interface/,
      /users log in by LDAP. Write the option ldap from config\/keystone\/domains/,
    ])
      t.regex(marks, mark);
  },
);

test.serial("what means something else in the new cloud is marked (slow)", async (t) => {
  const { marks, options } = await converted(t, "", {
    multinode: `${SMALL}[compute]\nctl1`,
    "config/nova.conf": "[DEFAULT]\nreserved_host_memory_mb = 65536",
    "config/nova/cmp1/nova.conf": '[pci]\ndevice_spec = {"vendor_id": "10de"}',
  });
  t.like(options, {
    nova: { reservedHostMemoryMiB: 65536 },
    neutron: { nameservers: ["1.1.1.1", "8.8.8.8", "8.8.4.4"] },
  });
  t.regex(marks, /^nova.reservedHostMemoryMiB: CHECK: .* the other roles of ctl1 need/m);
  t.regex(marks, /^services: CHECK: servers have PCI devices/m);
  t.regex(marks, /^neutron.nameservers: CHECK: kolla-ansible's default/m);
});

test.serial("init's report says what else config check refuses (slow)", async (t) => {
  const refused = async (globals: string): Promise<string[]> => {
    const fromKolla = writeSite(t, { "globals.yml": GLOBALS + globals, multinode: MULTINODE });
    const { report } = await describeSite({ fromKolla });
    return [...report.matchAll(/^ {2}correct (\S+):.* Fix: /gm)].map(([, option]) => option!);
  };
  t.deepEqual(await refused(`${WITH_CEPH}tunnel_interface: eno3`), []);
  t.deepEqual(await refused(`${WITH_CEPH}ceph_glance_user: cinder`), [
    "ceph.external.users.glance",
  ]);
});

test.serial("with --discover, an interface that the hosts lack is not taken (slow)", async (t) => {
  const machine = (hostname: string, address: string): Machine => ({
    hostname,
    hostKey: HOST_KEY,
    ssh: { user: "deploy", client: "192.0.2.2", address, port: 22 },
    links: [{ name: "eno1", mac: "02:00:00:00:00:01", mtu: 1500, up: true, carrier: true }],
    addresses: [{ nic: "eno1", address, prefix: "24" }],
    taken: [],
    gateway: "192.0.2.1",
    has: ["kvm", "openvswitch"],
    processors: 16,
    memoryGiB: 64,
    bmc: undefined,
    disks: [],
  });
  const files = { "globals.yml": `${GLOBALS}tunnel_interface: eno3`, multinode: SMALL };
  const { account } = described(await readFiles(writeSite(t, files)), [
    machine("ctl1", "192.0.2.11"),
    machine("cmp1", "192.0.2.21"),
  ]);
  const lines = Object.values(account).flat().join("\n");
  t.regex(lines, /^network_interface +hosts\[\]\.nics\.management\.name$/m);
  t.regex(lines, /^other settings: tunnel_interface$/m);
});

test("an override is read as a template of oslo.config's format", (t) => {
  const { entries, strange } = parseIni(`debug = true
[a] # first
{# hidden = 1
#}
list = one,
  two
{% if x %}b: "1"{% elif y %}
b = 2
{% endif %}
{% include 'more' %}
{% for each in z %}
c = 3
{% endfor %}`);
  t.deepEqual(
    entries.map(({ conditions, name, section, value }) => [
      `${section}.${name}=${value}`,
      conditions.join(" and ").replaceAll(/\s+/g, ""),
    ]),
    [
      ["DEFAULT.debug=true", ""],
      ["a.list=one, two", ""],
      ["a.b=1", "x"],
      ["a.b=2", "not(x)andy"],
      ["a.c=3", "?"],
    ],
  );
  t.deepEqual(strange, [10]);
});
