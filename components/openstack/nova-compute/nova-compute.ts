import { type Cloud, hostsWith } from "../../config";
import { groupsOf } from "../../config/groups";
import { once } from "../../util/once";
import { type Check, type StepContent, withParams, sortedJson } from "../../core/document";
import type { Host } from "../../core/host";
import { dropInPath, type IniSections, lines, merged, secret, uuidFor } from "../../util/render";
import { encrypted, type Service, type ServiceFiles, type Target, tcp } from "../../core/service";
import { programPath } from "../../release/environment";
import { formerFiles, patchLines } from "../../release/patches";
import { others } from "../../secrets/versions";
import { boundedFolder, boundedPaths, trusting } from "../../security/sandbox";
import { usesTls } from "../../core/tls-stages";
import { keyringPath, startWithCeph } from "../../shared/ceph-client/ceph-client";
import { configFolder } from "../api";
import { sharedLocks, usesMultipath } from "../cinder-backends/attaching";
import { computeSections } from "../nova/groups";
import { DRAINED, isDrained } from "../nova/moves";
import { commonSections, CONSOLE_PORT, NOVA_OPTIONS, NOVA_PORT } from "../nova/nova";
import { disksOf, diskOptions, plannedDisks, disksByHost } from "./disks";
import { COMPUTE_ACCOUNT, dropIn, keystoneUrl, PERSISTENT } from "../oslo";
import { inUserspace } from "../ovn-chassis/ovn-chassis";
import { PLACEMENT_PORT } from "../placement/placement";
import { url, vipUrl } from "../../core/url";
import { cephEnvironment, cephKeyring, confPath, OWN_FOLDER } from "./beside-controller";
import { reserved } from "./reserve";
import { awaitEvacuation } from "../instance-ha/instance-ha";
import { isLeaving } from "../../config/storage";
import { clusterOf, ownerOfDisks } from "../../shared/ceph-client/cluster";
import { cipherFile, migrationTls, QEMU_TLS, qemuTls, qemuTlsFiles } from "./tls";
import { computeAddresses } from "../../config/hosts";

const CONF = "/etc/nova/nova.conf";
/** With this key nova (resize) and libvirt (live migration) log in as nova on the other compute hosts. */
const MIGRATION_KEY = "/var/lib/nova/.ssh/id_ed25519";
const KNOWN_HOSTS = "/etc/ssh/ssh_known_hosts";
/** The patch nova-compute reads it. */
const DISKS = "/etc/nova/disks-by-host.json";
const GUESTS = "/etc/default/libvirt-guests";
const HOOK = "/etc/libvirt/hooks/qemu";
/** ssh reads its file at each connection, and libvirt-guests when the host shuts down. */
const WITHOUT_RESTART = [DISKS, KNOWN_HOSTS, GUESTS, dropInPath("libvirt-guests")];

/** For its steps. Without TLS, nova.conf has the administrator's account anyway. */
function accountOf(cloud: Cloud): string {
  return usesTls(cloud) ? COMPUTE_ACCOUNT : "nova";
}

/** libvirt answers, and Nova can put guests here; or, of a drained host, it has none and gets none. */
const check: Check = (cloud, host) => ({
  params: {
    account: accountOf(cloud),
    compute: vipUrl(cloud, "internal", NOVA_PORT, "/v2.1"),
    identity: keystoneUrl(cloud, "internal"),
    placement: vipUrl(cloud, "internal", PLACEMENT_PORT),
    state: host.state,
    units: isLeaving(host)
      ? DRAINED_UNITS
      : isDrained(host)
        ? ["nova-compute.service"]
        : COMPUTE_UNITS,
  },
  secrets: [accountOf(cloud)],
  verify: "nova-compute/verify.sh",
});

const UNITS = [
  "libvirt-guests.service",
  "libvirtd-admin.socket",
  "libvirtd-ro.socket",
  "libvirtd.service",
  "libvirtd.socket",
  "nova-compute.service",
  "virtlogd-admin.socket",
  "virtlogd.socket",
];

/** Those of libvirt that run all the time; it starts the others itself. */
const COMPUTE_UNITS = UNITS.filter((unit) => !/-(?:admin|ro)\.socket$/.test(unit));

/** Those that are there for guests, and would bring a host back that others have forgotten. */
const DRAINED_UNITS = [
  "neutron-ovn-metadata-agent.service",
  "nova-compute.service",
  "ovn-controller.service",
  "ovn-host.service",
];

const INTERRUPTED =
  "servers (VMs) keep running. One that is created, moved or deleted at that moment may end in an error";

/** libvirt and nova-compute on every compute host. */
export const novaCompute: Service = {
  name: "nova-compute",
  layer: "openstack",
  roles: ["compute"],
  needsCompute: true,
  mode: "per host",
  manager: "systemd",
  why: "runs the servers (VMs) of its host. Their disks are in Ceph, so they can move",
  whenItDies: "its servers (VMs) keep running. If the host dies, they start on another",
  health: "libvirt answers, and Nova counts the service as up",
  memoryMiB: 650,
  operations: {
    notices: { script: "nova-compute/notices.sh" },
    update: { units: ["libvirtd.service", "nova-compute.service"], movesServers: true },
  },
  upgrade: {
    // The old controllers can't read what a new compute host sends, and an old compute host doesn't start among new ones.
    halts: { units: ["nova-compute.service"], onlyBack: true, notice: INTERRUPTED },
  },
  packages: ["nova-compute", "nova-compute-kvm"],
  extraPackages: ({ cloud }) => (cloud?.services.includes("barbican") ? ["swtpm-tools"] : []),
  units: UNITS,
  disabled: ["iscsid.socket", "open-iscsi.service", "virtlockd-admin.socket", "virtlockd.socket"],
  ports: [
    {
      ...tcp(
        5900,
        "consoles (VNC), up to 6900, for the proxies",
        encrypted("TLS, a host's certificate"),
      ),
      last: 6900,
    },
    {
      ...tcp(49152, "live migration, up to 49215", encrypted("TLS, a host's certificate")),
      from: ["compute"],
      last: 49215,
    },
  ],
  impacts: [
    {
      files: [`${QEMU_TLS}/*`],
      how: "reloads",
      what: "the consoles' certificate",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
    {
      files: ["/etc/libvirt/qemu.conf", HOOK],
      how: "restarts",
      what: "libvirt and nova-compute",
      turns: false,
      notice: INTERRUPTED,
      apiCallsMayFail: true,
    },
    {
      files: [
        keyringPath("cinder"),
        keyringPath("nova"),
        CONF,
        `${OWN_FOLDER}/*`,
        "/etc/systemd/system/nova-compute.service.d/*",
        MIGRATION_KEY,
        ...boundedPaths("libvirtd"),
        ...boundedPaths("nova-compute"),
      ],
      how: "restarts",
      what: "nova-compute",
      turns: false,
      notice: INTERRUPTED,
      apiCallsMayFail: true,
    },
  ],
  watched: {
    "libvirtd.service": {
      command: ["virsh", "--readonly", "--connect", url("qemu", "", "/system"), "list"],
      // The servers' QEMU can be in the same unit.
      pid_file: "/run/libvirtd.pid",
      seconds: 30,
    },
  },
  check,
  needs: ["ceph-client", "ovn-chassis", "nova", "neutron", "placement"],
  stages: {
    configure: {
      content: (target) => ({
        files: {
          ...novaComputeFiles(target),
          ...qemuTlsFiles(target),
          ...cipherFile(target.cloud),
        },
        directories: {
          ...configFolder("nova"),
          "/var/lib/nova/tmp": { owner: "nova", group: "nova", mode: "0750" },
          "/var/lib/nova/.ssh": { owner: "nova", group: "nova", mode: "0700" },
          "/var/lib/nova/instances": { owner: "nova", group: "nova", mode: "0755" },
        },
        // Where an earlier version kept the key.
        absent: ["/etc/nova/migration/id_ed25519"],
        script: "nova-compute/configure.sh",
        secrets: ["ssh-nova", ...others(target.cloud, "ssh-nova")],
      }),
    },
    start: {
      after: ["instance-ha.configure", "cinder-backends.configure"],
      // A drained host still needs nova-compute as it is, until its servers have left.
      content: (target) =>
        isDrained(target.host) ? { params: { state: "drained" } } : start(target),
    },
    drain: {
      on: (_, host) => isDrained(host),
      afterAll: ["nova-compute.start", "nova.drain"],
      content: ({ cloud, host }) => ({ ...check(cloud, host), script: "nova-compute/drain.sh" }),
    },
  },
};

function start(target: Target): StepContent {
  const { cloud, host } = target;
  const keys = [
    ...(cloud.ceph.enabled ? ["ceph-cinder"] : []),
    ...(ownerOfDisks(cloud) === "nova" ? ["ceph-nova"] : []),
  ];
  return {
    ...withParams(check(cloud, host), {
      files: Object.keys(novaComputeFiles(target)).filter(
        (file) => !WITHOUT_RESTART.includes(file),
      ),
      reason: DRAINED,
      keys: keys.map((name) => `${name} ${uuidFor(cloud, name)}`),
    }),
    ...formerFiles("nova-compute"),
    secrets: [...keys, accountOf(cloud)],
    script: ["nova-compute/start.sh", ...(usesTls(cloud) ? ["nova-compute/consoles.sh"] : [])],
  };
}

function novaComputeFiles(target: Target): ServiceFiles {
  const { cloud, host } = target;
  return {
    ...cephKeyring(cloud, host),
    ...boundedFolder(cloud, "libvirtd", "/var/lib/libvirt/qemu/save", "libvirt-qemu"),
    // Local disks are based on the images there.
    ...(disksOf(cloud, host).startsWith("rbd:") &&
      boundedFolder(cloud, "nova-compute", "/var/lib/nova/instances/_base", "nova")),
    [confPath(host)]: {
      content: merged([novaComputeConf(target), computeSections(cloud, host)]),
      mode: "0640",
      group: "nova",
      options: NOVA_OPTIONS,
    },
    "/etc/libvirt/qemu.conf": { content: qemuConf(host, qemuTls(target)), mode: "0600" },
    ...(inUserspace(cloud) ? { [HOOK]: { content: PORT_AGAIN, mode: "0755" } } : {}),
    [MIGRATION_KEY]: { content: secret("ssh-nova"), mode: "0600", owner: "nova", group: "nova" },
    [DISKS]: { content: disksFile(cloud) },
    [GUESTS]: { content: GUESTS_AT_SHUTDOWN },
    [dropInPath("libvirt-guests")]: { content: guestsOrder(host) },
    [KNOWN_HOSTS]: { content: knownHosts(cloud) },
    [dropInPath("nova-compute")]: {
      content: dropIn(
        "nova-compute",
        `${programPath(cloud, "nova-compute")} --config-file ${confPath(host)} --log-file /var/log/nova/nova-compute.log`,
        ...PERSISTENT,
        ...trusting(cloud),
        ...patchLines(cloud, "nova-compute"),
        // It starts the servers that ran before the host lost power. Without their disks they would end in ERROR.
        ...(cloud.ceph.enabled
          ? [
              startWithCeph(cloud, plannedDisks(cloud, host) === "ceph" ? "vms" : "volumes"),
              ...cephEnvironment(host),
            ]
          : []),
        ...awaitEvacuation(cloud, host),
      ),
    },
  };
}

/** When the host shuts down, its servers do so first. Nova starts them again after the boot. */
const GUESTS_AT_SHUTDOWN = lines(
  "ON_BOOT=ignore",
  "ON_SHUTDOWN=shutdown",
  "PARALLEL_SHUTDOWN=50",
  // For all of them together; chosen. Those that still run then lose their power.
  "SHUTDOWN_TIMEOUT=120",
);

/**
 * Units stop in the reverse order: nova-compute first, or it would record the servers as stopped and not start them again; libvirt
 * and the servers' network last.
 */
const guestsOrder = ({ roles }: Pick<Host, "roles">): string =>
  lines(
    "[Unit]",
    "After=libvirtd.service openvswitch-switch.service ovn-controller.service",
    // This host's Ceph may have the only copy of their disks.
    ...(roles.includes("storage") ? ["After=ceph-mon.target ceph-osd.target"] : []),
    "Before=nova-compute.service",
    "",
    "[Service]",
    // Where libvirt hangs; Debian's unit would wait for ever.
    "TimeoutStopSec=180",
  );

/** What a guest has to be kept apart with, where the host can do it. */
function qemuConf(host: Pick<Host, "confinesGuests">, tls: readonly string[]): string {
  return host.confinesGuests
    ? lines('user = "libvirt-qemu"', ...tls)
    : lines(
        // A system container has no cgroups, namespaces or labels of its own to give to a guest.
        "cgroup_controllers = []",
        "namespaces = []",
        "remember_owner = 0",
        'security_driver = "none"',
        ...tls,
      );
}

/**
 * Where packets are switched in userspace, Open vSwitch keeps a port open whose device a soft reboot or a snapshot replaced, and the
 * server had no network. libvirt runs this for each event of a server, with its XML. Open vSwitch adds the missing port at the next
 * event of a link: the alias is one.
 */
const PORT_AGAIN = `#!/bin/sh
${lines(
  '[ "$2" = started ] || exit 0',
  `sed -n "s/.*<target dev='\\(tap[^']*\\)'.*/\\1/p" | while read -r tap; do`,
  '  ovs-appctl dpctl/del-if netdev@ovs-netdev "$tap"',
  '  ip link set "$tap" alias started',
  "done",
)}`;

/** Empty if all hosts are alike. */
const disksFile = once((cloud: Cloud) =>
  sortedJson(new Set(Object.values(disksByHost(cloud))).size > 1 ? disksByHost(cloud) : {}),
);

/** All compute hosts, the same on each. The key of an existing server is no secret, and a large cloud's state would have each many times. */
const knownHosts = once((cloud: Cloud) =>
  lines(
    ...hostsWith(cloud, "compute").map(
      (peer) =>
        `${computeAddresses(peer).join()} ${peer.ssh.hostKey ?? secret(`ssh-known-${peer.name}`)}`,
    ),
  ),
);

function novaComputeConf(target: Target): IniSections {
  const { cloud, host } = target;
  const { management } = host.addresses;
  const { cpus, memoryMiB } = reserved(cloud, host, target.services);
  const common = commonSections(cloud, host, usesTls(cloud) ? COMPUTE_ACCOUNT : undefined);
  return {
    ...common,
    DEFAULT: {
      ...common.DEFAULT,
      // Half an hour, instead of three minutes, for the volume from a large image.
      block_device_allocate_retries: 600,
      compute_driver: "libvirt.LibvirtDriver",
      instances_path: "/var/lib/nova/instances",
      // So that instance-ha sees in time that a host which it doesn't reach is alive. Nova's own is 10.
      report_interval: cloud.instanceHa.silentSeconds < 30 ? 5 : 10,
      ...(cpus > 0 && { reserved_host_cpus: cpus }),
      reserved_host_memory_mb: memoryMiB,
      // A host that lost power starts its guests again.
      resume_guests_state_on_host_boot: true,
      // A new server fails if Neutron hasn't reported its port by then. Nova's own limit is 300 s.
      ...(cloud.timeFactor > 1 && { vif_plugging_timeout: 300 * cloud.timeFactor }),
    },
    // For the host name on a config drive.
    api: { dhcp_domain: cloud.neutron.domain },
    // One user's broken image would keep all new servers away from a host.
    compute: { consecutive_build_service_disable_threshold: 0 },
    libvirt: {
      // In software there is nothing of the host's to show to a guest.
      cpu_mode: cloud.nova.virtType === "kvm" ? "host-model" : "none",
      disk_cachemodes: "network=writeback",
      ...diskOptions(cloud, host),
      hw_disk_discard: "unmap",
      live_migration_inbound_addr: host.addresses.migration,
      // Slows down a server that changes its memory faster than the network copies it.
      live_migration_permit_auto_converge: true,
      ...migrationTls(cloud),
      live_migration_uri: url("qemu+ssh", "nova@%s", `/system?keyfile=${MIGRATION_KEY}`),
      ...(cloud.ceph.enabled && {
        // Cinder names its own for each volume.
        rbd_secret_uuid: uuidFor(cloud, `ceph-${ownerOfDisks(cloud)}`),
        rbd_user: clusterOf(cloud).users[ownerOfDisks(cloud)]!,
      }),
      // A server of the machine type q35 needs one for each volume and port. This is Nova's most.
      num_pcie_ports: 28,
      // Barbican has the key of a TPM's data.
      swtpm_enabled: cloud.services.includes("barbican"),
      virt_type: cloud.nova.virtType,
      ...(usesMultipath(cloud) && { volume_use_multipath: true }),
    },
    ...sharedLocks(cloud, host),
    workarounds: {
      // Then a host with local disks gets no more servers than fit beside their images.
      ...(usesTls(cloud) && {
        reserve_disk_resource_for_image_cache: !disksOf(cloud, host).startsWith("rbd:"),
      }),
      // Else a server that was evacuated can't move back: its old folder is in the way.
      ensure_libvirt_rbd_instance_dir_cleanup: true,
      // Without a model, Nova compares the source's raw CPU flags, and refuses even an identical host (its bug 2039803). libvirt still
      // compares what the server sees.
      skip_cpu_compare_on_dest: groupsOf(cloud, host).every(({ cpuModel }) => !cpuModel),
    },
    vnc: {
      enabled: true,
      novncproxy_base_url: `${vipUrl(cloud, "public", CONSOLE_PORT)}/vnc_lite.html`,
      server_listen: management,
      server_proxyclient_address: management,
    },
  };
}
