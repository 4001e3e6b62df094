import type { Described } from "../../results/suites";
import type { Needs } from "./needs";

/** What each scenario needs and shows. The runner keeps this order, in which neighbours need the same lab, or nearly. */

export interface Scenario extends Needs, Omit<Described, "where"> {
  /** No `up` undoes what it does, so the next scenario gets a new lab. */
  readonly spendsLab?: true;
}

/** The lab's networks are 10.82.0.0/22. */
export const OUTSIDE = { name: "cmp2", address: "10.82.0.22" };
export const CERTIFICATE = "tls/scenarios.pem";
export const ZONE = "east";

/** The optional services besides Barbican and Heat. */
export const ADDED = ["cinder-backup", "designate", "manila", "object-storage", "octavia"];
const ALL = ["barbican", "heat", ...ADDED];

/** TLS at the public VIP, with a certificate that no public CA has signed. */
const PRIVATE_CA = { tls: { certificate: CERTIFICATE, authority: CERTIFICATE } };

/** Emulated amphorae keep the processors busy. With a lab's short limits, the watchdog and the health check take that for a fault. */
const AMPHORAE = {
  services: ["barbican", "octavia"],
  options: { "octavia.amphora": true, "lab.slowMachine": true },
  covers: ["components/openstack/octavia"],
};

const ROOMS = {
  hosts: ["west2", "witness"],
  covers: [
    "components/ha",
    "components/shared",
    "components/openstack/instance-ha",
    "components/openstack/self-fencing",
    "scripts/lab/rooms.sh",
  ],
} as const;

/** cmp2 also stands for the site's other servers. No time server answers there, so the controllers agree on a time. */
const PRODUCTION = {
  hosts: ["cmp1", "cmp2"],
  backups: true,
  options: { monitoring: { enabled: true }, time: { enabled: true, servers: [OUTSIDE.address] } },
} as const;

const of = (...services: readonly string[]): string[] =>
  services.map((name) => `components/openstack/${name}`);
const PRODUCT = ["cli", "components", "plan", "policy", "scripts"];
const FAILOVER = ["components/ha", "components/shared", ...of("instance-ha")];
const HOST_LIFE = ["components/procedures", "components/guards", "components/hosts"];
const DISKS = ["cli/backups", "components/operations/disks", "scripts/lib/patches/keep_deleted.py"];
const CAPACITY = [
  "components/operations/capacity",
  "cli/operations/capacity",
  "scripts/lib/patches/nova_reserve.py",
  ...of("instance-ha"),
];
const IMPORT = ["cli/import", "cli/operations/blocks", "scripts/import", "scripts/blocks"];

// prettier-ignore
const DECLARED = {
  "first-up": { memoryGiB: 0.5, covers: PRODUCT, shows: "Plain `pulumi up` is killed, goes on, and ends with servers that answer. The next one changes nothing" },
  version: { memoryGiB: 0, covers: ["components/release", "components/config/first-values.ts"], shows: "A new cloud has the newest release, and TLS between its hosts" },
  server: { memoryGiB: 0.5, covers: ["cli/commands/launch.ts", ...of("cinder", "nova", "nova-compute")], shows: "`launch` boots a server, which writes to a volume. Ceph keeps nothing of deleted clones" },
  roles: { memoryGiB: 0.5, covers: ["components/openstack"], shows: "A reader, another project and a stranger change nothing in the APIs that every cloud has" },
  change: { server: true, memoryGiB: 0.5, covers: ["components/ha/haproxy", "components/engine", "plan"], shows: "An option of HAProxy changes under load, and no request fails" },
  secrets: { memoryGiB: 0.5, covers: ["components", "scripts/lib"], shows: "No secret is in the state, in a preview, or in a host's logs and command lines" },
  sockets: { memoryGiB: 0, covers: ["components"], shows: "No listening socket of a host lets a stranger in" },
  hosts: { memoryGiB: 0, covers: ["components/ha/pacemaker", ...of("nova-compute", "ovn-chassis")], shows: "A server's port that goes down comes up again, and fencing gives up on a silent BMC" },
  drain: { server: true, memoryGiB: 1, covers: [...HOST_LIFE, ...of("nova-compute")], shows: "A running server, a stopped one and one in ERROR leave a drained host" },
  snapshot: { server: true, memoryGiB: 0.5, covers: of("glance", "nova-compute"), shows: "A snapshot of a server becomes an image" },
  dashboard: { server: true, memoryGiB: 1, covers: of("horizon"), shows: "The dashboard in a real browser: a login, a server, a logout" },
  commands: { memoryGiB: 0.5, covers: ["cli"], shows: "The daily commands of the manual, and the restore of one database" },
  reach: { memoryGiB: 0.5, covers: ["components/hosts/firewall.ts", "components/ha/haproxy", ...of("neutron", "ovn")], shows: "A member's server reaches the public VIP, and no other address of the cloud" },
  tempest: { memoryGiB: 1, covers: ["components/openstack", "scripts/tempest"], shows: "Tempest's smoke tests of Keystone, Glance and Cinder" },
  "power-cut": { server: true, memoryGiB: 0.5, covers: FAILOVER, shows: "The host with the public VIP loses power, and is fenced once. A server on another host keeps its volume" },
  "migration-cut": { server: true, memoryGiB: 0.5, covers: of("instance-ha", "nova", "nova-compute", "unfinished"), shows: "A host dies at the end of a live migration, and its server runs once" },
  launch: { server: true, memoryGiB: 0.5, covers: ["cli/commands/launch.ts"], shows: "`launch` deletes its server" },
  blackout: { memoryGiB: 0, covers: FAILOVER, shows: "All hosts lose power at once, and the cloud recovers by itself" },
  actions: { memoryGiB: 0.5, covers: of("nova", "nova-compute"), shows: "A member resizes, shelves and rebuilds a server" },
  purge: { memoryGiB: 0, covers: ["components/operations/housekeeping"], shows: "The purge removes old deleted rows" },
  usage: { memoryGiB: 0.5, covers: ["cli/operations/usage", "components/operations/housekeeping"], shows: "`usage` agrees with a history of a server, a volume and an address, also after the purge" },
  program: { memoryGiB: 1, covers: ["components/cloud.ts", "components/index.ts", "docs/package.md"], shows: "A site's program declares a server beside the cloud" },
  team: { memoryGiB: 1, covers: ["components/team", "components/guards/teams.ts", "examples/team.ts", "docs/tenants.md"], shows: "A team boots a server with the credential that it was handed. `up` removes the team only when it is empty" },
  extensions: { memoryGiB: 2, covers: ["components/core", "components/extend.ts", "examples/extension", "docs/extend.md"], shows: "Mistral and a step are added, used with the stock client, changed and deleted" },
  "import-cloud": { memoryGiB: 1, covers: IMPORT, shows: "A project is exported, deleted and imported, and its server answers with its data" },
  "import-file": { memoryGiB: 1, covers: IMPORT, shows: "Files in qcow2 and VHDX become a server, although the import is killed halfway" },
  "import-convert": { memoryGiB: 3, covers: IMPORT, shows: "A Debian without virtio drivers boots only after virt-v2v, with BIOS and with UEFI" },
  reserve: { memoryGiB: 2.5, covers: CAPACITY, shows: "A full cloud restarts all servers of a host, and balancing refills that. Without a reserve, `capacity` names those that stay down" },
  balance: { options: { "capacity.balance": true, monitoring: { enabled: true } }, memoryGiB: 2.5, covers: CAPACITY, shows: "From one full host, the cloud evens out by itself, and then moves nothing for 20 minutes" },
  zones: { zone: ZONE, memoryGiB: 0.5, covers: of("cinder", "neutron", "nova"), shows: "A member's clients name an availability zone wherever they can" },

  encryption: { services: ["barbican"], server: true, memoryGiB: 0.5, covers: of("barbican", "cinder"), shows: "An encrypted volume has no clear text in Ceph, and outlives a power cut" },
  defaults: { services: ["barbican"], memoryGiB: 1, covers: ["components/openstack"], shows: "What a member can do with the defaults: credentials, images, names, limits, a TPM" },
  audit: { services: ["barbican"], memoryGiB: 1, covers: ["components/operations/audit-trail", "cli/commands/audit.ts", "scripts/lib/patches/api_audit.py"], shows: "The audit trail names who changed what in each API, without a secret, and outlives a controller" },
  undelete: { services: ["barbican"], memoryGiB: 1, covers: [...DISKS, "components/operations/undelete", "cli/commands/undelete.ts"], shows: "The disk of a deleted server and a deleted encrypted volume come back" },
  "server-backup": { services: ["barbican"], memoryGiB: 1.5, covers: [...DISKS, "components/operations/server-backup", "components/operations/server-hold", "cli/commands/server-backup.ts", "cli/import"], shows: "A server is backed up while it writes, and is restored in place, beside itself and with its project" },
  heat: { services: ["barbican", "heat"], memoryGiB: 0.5, covers: [...of("heat"), "components/core/removal.ts"], shows: "Heat creates a stack, is removed, and comes back with its data" },
  removal: { services: ["barbican", "heat"], server: true, memoryGiB: 6, covers: ["components/openstack", "components/core/removal.ts"], shows: "Five optional services are added under load, are removed, and come back with their data" },
  "roles-optional": { services: ALL, memoryGiB: 0.5, covers: ["components/openstack"], shows: "The same as `roles` for the optional APIs, and no tenant gets a key of Ceph" },
  smoke: { services: ALL, memoryGiB: 1, covers: ["components/openstack", "scripts/tempest"], shows: "All of Tempest's smoke tests" },
  services: { services: ALL, options: PRIVATE_CA, memoryGiB: 1, covers: ["components/openstack"], shows: "A member uses each optional service with its stock client" },
  panels: { services: ALL, options: PRIVATE_CA, memoryGiB: 1, covers: of("horizon"), shows: "Each service's page of the dashboard, and an upload there" },
  "services-ha": { services: ["barbican", ...ADDED], memoryGiB: 1, covers: ["components/openstack", ...FAILOVER], shows: "Load balancers, names, buckets, shares and backups work while a controller is off" },
  "backup-bucket": { services: ["object-storage"], memoryGiB: 2, covers: of("cinder-backup", "object-storage"), shows: "A volume's backup goes to S3, for which the cloud's own object storage stands in" },
  unfinished: { services: ["heat", "manila", "octavia"], memoryGiB: 0.5, covers: of("unfinished"), shows: "Requests that were lost end in errors" },
  images: { services: ["manila"], options: { "firewall.shareClients": ["10.82.3.128/25"] }, memoryGiB: 2, covers: of("images.ts", "scs.ts", "manila-share", "neutron", "nova-compute"), shows: "Given images, and Debian's server with a share, a trunk and a migration" },

  "amphora-traffic": { ...AMPHORAE, balancer: true, memoryGiB: 3.5, shows: "A load balancer ends TLS, routes by path and drops a dead member. An amphora reaches only the heartbeat's port" },
  "amphora-faults": { ...AMPHORAE, balancer: true, memoryGiB: 3.5, shows: "A pair outlives a pause of its network, and the power cut of the active amphora's host" },
  "amphora-rotation": { ...AMPHORAE, balancer: true, memoryGiB: 4.5, shows: "`up` gives a pair a new image and a new key for heartbeats" },
  "amphora-creation": { ...AMPHORAE, memoryGiB: 2.5, shows: "A load balancer whose controller dies during its creation can be deleted" },
  "amphora-program": { ...AMPHORAE, memoryGiB: 4, covers: [...AMPHORAE.covers, "examples/load-balancer.ts"], shows: "The example of a load balancer, as a site's program" },
  "amphora-option": { ...AMPHORAE, memoryGiB: 1, shows: "Amphorae are switched off, and on again" },

  failover: { hosts: ["cmp1"], services: ["barbican"], memoryGiB: 3, covers: [...FAILOVER, ...of("glance", "unfinished")], shows: "What a member notices when hosts lose power" },
  "compute-host": { hosts: ["cmp1"], server: true, memoryGiB: 0.5, covers: [...HOST_LIFE, ...of("instance-ha", "nova-compute")], shows: "A compute host is drained, rebooted, loses power, and is replaced" },
  logs: { hosts: ["cmp1"], memoryGiB: 0.5, covers: ["components/operations/logs", "cli/commands/logs.ts"], shows: "Logs reach a server, follow a request, and are rotated" },
  evacuation: { hosts: ["cmp1"], memoryGiB: 0.5, covers: [...HOST_LIFE, ...of("instance-ha", "nova-compute")], shows: "A running and a stopped server outlive the death, the draining and the removal of their host" },

  backup: { ...PRODUCTION, memoryGiB: 0.5, covers: ["components/operations/backup", "components/operations/time"], shows: "A backup by SFTP proves itself, and hosts agree on the time" },
  monitoring: { ...PRODUCTION, memoryGiB: 1, covers: ["components"], shows: "No alert in 20 quiet minutes, the overview, and an alert for each of eleven faults" },
  drill: { ...PRODUCTION, server: true, memoryGiB: 0.5, covers: ["cli/operations/drill", "cli/commands/support.ts", "cli/operations/redact.ts"], shows: "All four parts of `drill`, and an archive of `support` without secrets" },
  restore: { ...PRODUCTION, server: true, memoryGiB: 1.5, covers: ["components/operations/backup", "components/operations/restore", "cli/commands/restore.ts", "cli/operations/records"], shows: "All controllers lose their system disks. After a restore and its repair, no volume has lost data" },
  updates: { ...PRODUCTION, server: true, spendsLab: true, memoryGiB: 1, covers: ["components/operations/updates", "components/procedures/rollout.ts", "cli/commands/update.ts"], shows: "An update of five hosts' packages stops at a failure, and resumes under load" },

  "rooms-move": { server: true, memoryGiB: 4.5, covers: ROOMS.covers, shows: "A cloud with a running server moves to two rooms and a witness" },
  "rooms-faults": { ...ROOMS, server: true, memoryGiB: 0.5, shows: "A room loses power, its link, or all contact. Its server starts in the other, and never writes twice" },
  "rooms-drill": { ...ROOMS, memoryGiB: 0.5, covers: [...ROOMS.covers, "cli/operations/drill"], shows: "`drill` cuts the link between the rooms, and switches off each" },

  join: { server: true, memoryGiB: 5.5, covers: [...HOST_LIFE, ...FAILOVER], shows: "Two controllers join a cloud with a running server, and no host is fenced" },
  retire: { hosts: ["ctl4", "ctl5"], server: true, spendsLab: true, memoryGiB: 0.5, covers: [...HOST_LIFE, ...FAILOVER], shows: "Five controllers become three in one `up`, while a server runs on one that retires" },

  destroy: { memoryGiB: 0, covers: ["scripts/lab", "cli/commands/destroy.ts"], shows: "`destroy` leaves nothing on the machine but the cache" },
} satisfies Record<string, Scenario>;

export const SCENARIOS: Readonly<Record<string, Scenario>> = DECLARED;
type Name = keyof typeof DECLARED;

/** Every new lab begins with the first, and every run that keeps no lab ends with the last. */
export const [FIRST, LAST] = ["first-up", "destroy"];

const CI: Name[] = ["roles", "secrets", "sockets", "power-cut"];
// prettier-ignore
const CLOUD: Name[] = [...CI, "server", "change", "hosts", "drain", "snapshot", "dashboard", "commands", "reach", "tempest", "migration-cut", "launch"];

// prettier-ignore
export const LISTS: Readonly<Record<string, readonly string[]>> = {
  all: (Object.keys(DECLARED) as Name[]).slice(1, -1),
  amphora: (Object.keys(DECLARED) as Name[]).filter((name) => name.startsWith("amphora-")),
  backups: ["audit", "undelete", "server-backup"],
  capacity: ["reserve", "balance"],
  ci: CI,
  cloud: CLOUD,
  compute: ["evacuation"],
  controllers: ["join", "retire"],
  import: ["import-cloud", "import-file"],
  openstack: ["version", "dashboard", "smoke"],
  operations: ["purge", "usage", "logs", "backup", "monitoring", "drill", "restore", "updates"],
  package: ["program", "team", "extensions"],
  release: [...CLOUD, "blackout", "encryption", "heat", "smoke", "compute-host"],
  rooms: ["rooms-move", "rooms-faults", "rooms-drill"],
  tenants: ["actions", "zones", "defaults", "removal", "roles-optional", "services", "panels", "services-ha", "backup-bucket", "unfinished", "images", "failover"],
} satisfies Record<string, readonly Name[]>;

/** The scenarios of these names and lists, each once. @throws Error for an unknown name. */
export function chosen(words: readonly string[]): string[] {
  const names = words.flatMap((word) => LISTS[word] ?? word);
  const unknown = names.find((name) => !Object.hasOwn(SCENARIOS, name));
  if (unknown !== undefined)
    throw new Error(
      `expected a scenario or a list, got ${unknown}. Fix: see tools/scenarios --list`,
    );
  return Object.keys(SCENARIOS).filter((name) => names.includes(name));
}

/** Its own file is part of the code that it covers. */
export function described(name: string): Described {
  const { covers, shows } = SCENARIOS[name]!;
  return { covers: [...covers, `test/scenarios/${name}.ts`], shows, where: "lab" };
}
