/** What each suite of tools/test shows, for docs/tested.md. Those that only run scenarios are left out. */

export interface Described {
  /** docs/tested.md explains these. */
  readonly where: "emulated" | "lab" | "local" | "mock" | "plan";
  readonly shows: string;
  /** Files and folders. After a change there, its result is older than the code. */
  readonly covers: readonly string[];
}

const PROGRAM = ["components", "plan", "policy"];
const HOSTS = ["components", "scripts"];
const IMPORT = ["cli/import", "cli/operations/blocks", "scripts/import", "scripts/blocks"];

// prettier-ignore
export const SUITES: Readonly<Record<string, Described>> = {
  check: { where: "local", covers: ["."], shows: "Types, lint, format and wording" },
  unit: { where: "local", covers: ["."], shows: "The configuration and its mistakes, every rendered file, policies, alert rules, and converted files of kolla-ansible" },
  engine: { where: "plan", covers: ["test/engine", ...PROGRAM], shows: "The stack files, the example of twelve hosts, and the recorded states of four earlier versions for every backend" },
  commands: { where: "plan", covers: ["test/commands", "cli", "examples", ...PROGRAM], shows: "Whole commands with Pulumi's engine: each example, reports of changes, backends, a lost seed" },
  toolchain: { where: "local", covers: ["toolchain"], shows: "The engine and the plugins that `toolchain/` builds" },
  install: { where: "mock", covers: ["test/install", "cli/operations/install", "cli/operations/discover", "scripts/install"], shows: "Discovery and virtual media, against BMCs with each maker's differences" },
  import: { where: "mock", covers: ["test/import", ...IMPORT], shows: "Imports from OpenStack, Proxmox, OVA and govmomi's simulator of vCenter, also with lost answers" },
  ssh: { where: "mock", covers: ["test/ssh", "cli", ...HOSTS], shows: "Guards, batches, updates and drift, against SSH servers that start no service" },
  checkers: { where: "local", covers: ["test/daemons", "test/unit/checkers.test.ts", ...HOSTS], shows: "The real daemons accept their files. ACME against pebble, and closed advisories with and without the fix" },
  guest: { where: "emulated", covers: ["test/guest", "scripts/guest"], shows: "The test image boots" },
  fencing: { where: "mock", covers: ["test/fencing", "components/ha/pacemaker", "components/hosts/fencing.ts"], shows: "Debian's fence agents against slow BMCs and a hypervisor" },
  lab: { where: "lab", covers: ["test/lab", "scripts/lab"], shows: "The lab's scripts on tiny hosts" },
  storage: { where: "lab", covers: ["test/storage", "components/shared/ceph", "components/guards"], shows: "Ceph's data outlives reinstalled hosts, replaced disks, racks and removed hosts" },
  compute: { where: "lab", covers: ["test/compute", "components/openstack"], shows: "Old requests for an evacuated server, zones, groups and pinned CPUs" },
  package: { where: "lab", covers: ["test/package", "package.json", "cli", ...HOSTS], shows: "npm installs the git URL, and plain `pulumi up` builds a lab from it" },
  "one-host": { where: "lab", covers: ["test/laptop", ...HOSTS], shows: "A cloud on one host: servers, groups, a removed service, a reboot, a reinstall" },
  sites: { where: "lab", covers: ["test/sites", "cli", ...HOSTS], shows: "Other layouts: provider networks, one VIP, an existing Ceph, no Ceph, the role `volume`, LDAP and OpenID Connect, `init --discover`" },
  inventory: { where: "lab", covers: ["test/inventory", ...HOSTS], shows: "The backend for bare metal: faults that the precheck has to find, then the whole cloud" },
  upgrade: { where: "lab", covers: ["test/upgrade", "cli", ...HOSTS], shows: "A running lab of the last release, with a server and a volume, moves to this code" },
  security: { where: "lab", covers: ["test/security", "test/openstack", "test/upgrade", "cli", ...HOSTS], shows: "Under load: TLS, renewed certificates, a new seed, the upgrade to 2026.1, and its way back" },
  moving: { where: "lab", covers: ["test/moving", ...IMPORT], shows: "A project moves between two labs while its server writes, from snapshots and by a full copy" },
  "second-site": { where: "lab", covers: ["test/second-site", "cli/backups", "cli/failover", "components/operations", ...IMPORT], shows: "A new cloud restores a project from a bucket that outlived an intruder. A server fails over to a second cloud, and back" },
  volumes: { where: "emulated", covers: ["test/volumes", "components/openstack", "examples"], shows: "Cinder's and Nova's drivers attach volumes of LVM and NFS, also with multipath, on one host without the APIs" },
  libvirt: { where: "emulated", covers: ["test/libvirt", "components/hosts/libvirt.ts", "scripts/vm"], shows: "A virtual machine is created, changed, protected, replaced and removed" },
  "vm-three": { where: "emulated", covers: ["test/vm", ...HOSTS], shows: "Three controllers with Keystone and the timers of real servers: `fence_virsh`, SBD, a clock that jumps" },
  "vm-one": { where: "emulated", covers: ["test/vm", ...HOSTS], shows: "One host with all roles: Open vSwitch in the kernel, AppArmor, a reboot, a reinstall" },
  "vm-metal": { where: "emulated", covers: ["test/vm", "cli", ...HOSTS], shows: "Three empty UEFI machines with LACP behind sushy-tools: installation, controllers with TLS, pulled cables, `host replace`, `host wipe`" },
};
