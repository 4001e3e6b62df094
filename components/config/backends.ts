import { hasOneController } from "./availability";
import type { Cloud, Role } from "./cloud";
import { hasCompute } from "./layout";
import { formatAddress, parseCidr } from "./network";
import { type Candidate, checkNames, type PlacedHost, type Report } from "./rules";
import { networkNames } from "./schema";

/** Where images, volumes and the servers' disks are (docs/storage.md), and the rules for that. */

/** Cinder's backend in Ceph's pool of volumes, and its volume type. */
export const BACKEND = "ceph";

interface WithCeph {
  readonly ceph: Pick<Cloud["ceph"], "enabled" | "tiers">;
}

export const cephBackends = ({ ceph }: WithCeph): string[] =>
  ceph.enabled ? [BACKEND, ...ceph.tiers.map(({ name }) => name)] : [];

/** Each has a backend of its name. The first is the default. Without any, the cloud has no Cinder. */
export function volumeTypes(cloud: Pick<Cloud, "volumeBackends"> & WithCeph): string[] {
  return [...cephBackends(cloud), ...cloud.volumeBackends.map(({ name }) => name)];
}

type Backend = Cloud["volumeBackends"][number];
interface WithBackends extends Pick<Cloud, "volumeBackends"> {
  readonly hosts: readonly { readonly roles: readonly Role[] }[];
}

export const isLvm = ({ driver }: Backend): boolean => driver.includes(".lvm.");

/** Those that each host with the role volume runs, for its own disks. */
export function hostBackends({ hosts, volumeBackends }: WithBackends): Backend[] {
  return hosts.some(({ roles }) => roles.includes("volume")) ? volumeBackends.filter(isLvm) : [];
}

/** Those that run on one controller at a time. */
export function centralBackends(cloud: WithBackends): Backend[] {
  return cloud.volumeBackends.filter((each) => !hostBackends(cloud).includes(each));
}

/** Sections of cinder.conf, and the volume types that the cloud creates anyway. */
const TAKEN =
  /^(?:backend|barbican|ceph|coordination|cors|database|default|encrypted|glance|healthcheck|nova|privsep|profiler|ssl|vault)$/;

const NFS_OPTIONS = ["nas_secure_file_operations", "nas_secure_file_permissions"];

export function checkBackends(candidate: Candidate, report: Report, warn: Report): void {
  const { ceph, volumeBackends } = candidate.settings;
  if (!ceph || !volumeBackends) return;
  checkCeph(candidate, report);
  for (const [i, name] of (candidate.settings.services ?? []).entries())
    if (candidate.catalogue.options[name]!.needsOwnCeph && (ceph.external || !ceph.enabled))
      report(
        `services[${i}]`,
        `${name} needs the cloud's own Ceph`,
        "remove it, or use hosts with the role storage",
      );
  checkServerDisks(candidate, report, warn);
  for (const [list, all] of [
    ["ceph.tiers", ceph.tiers],
    ["volumeBackends", volumeBackends],
  ] as const) {
    checkNames(list, all, "volume type", report);
    for (const [i, { name }] of all.entries())
      if (
        TAKEN.test(name) ||
        (all === volumeBackends && ceph.tiers.some((tier) => tier.name === name))
      )
        report(`${list}[${i}].name`, `Cinder already uses the name ${name}`, "choose another");
  }
  checkLvm(candidate, volumeBackends, report, warn);
  for (const [i, { driver, options, secrets }] of volumeBackends.entries()) {
    const unset = NFS_OPTIONS.filter((option) => !(option in options));
    if (driver.endsWith(".NfsDriver") && unset.length > 0)
      warn(
        `volumeBackends[${i}].options`,
        `without ${unset.join(" and ")}, Cinder may create volumes that QEMU can't open`,
        'see "Add NFS" in docs/storage.md',
      );
    for (const option of Object.keys(options).filter(
      (each) => secrets.includes(each) || /(?:password|secret|token)$/.test(each),
    ))
      report(
        `volumeBackends[${i}].options.${option}`,
        "a secret would be in clear text here",
        "remove it, and list its name in secrets",
      );
  }
}

function checkLvm(
  candidate: Candidate,
  backends: readonly Backend[],
  report: Report,
  warn: Report,
): void {
  if (!candidate.allHosts) return;
  const holder = candidate.hosts.find(({ roles }) => roles.includes("volume"));
  if (holder && !backends.some(isLvm))
    report(
      `hosts[${holder.index}].roles`,
      "the role volume is for LVM, and volumeBackends has no such backend",
      'add one as in "LVM" of docs/storage.md, or remove the role',
      { unfinished: true },
    );
  for (const [i, { options }] of [...backends.entries()].filter(([, each]) => isLvm(each))) {
    const target = `volumeBackends[${i}].options.target_ip_address`;
    const other = hostAt(candidate, options.target_ip_address);
    if (holder) {
      if ("target_ip_address" in options)
        report(target, "each host with the role volume uses its own storage address", "remove it");
    } else if (!hasOneController(candidate))
      report(
        `volumeBackends[${i}].driver`,
        "LVM's volumes are on one host, and Cinder moves between the controllers",
        "give the role volume to the hosts that have the volume group",
        { unfinished: true },
      );
    else if (other && !other.roles.includes("controller"))
      warn(
        target,
        `it is an address of ${other.name}, but LVM's volumes are on the controller, so no server could attach one`,
        `remove it, and give ${other.name} the role volume`,
      );
  }
}

/** The host that has this address, on any network. */
function hostAt({ hosts, settings }: Candidate, address: unknown): PlacedHost | undefined {
  return hosts.find(({ addresses, id }) =>
    networkNames.some((name) => {
      const cidr = parseCidr(settings.networks?.[name]?.cidr ?? "");
      return cidr && (addresses[name] ?? formatAddress(cidr.base + id)) === address;
    }),
  );
}

function checkCeph(candidate: Candidate, report: Report): void {
  const { allHosts, hosts, settings } = candidate;
  const { deviceClass, enabled, external, replicas, tiers } = settings.ceph!;
  const storage = hosts.filter(({ roles }) => roles.includes("storage"));
  if (storage[0] && (external || !enabled))
    report(
      `hosts[${storage[0].index}].roles`,
      `the role storage is for the cloud's own Ceph, but ${external ? "ceph.external is set" : "ceph.enabled is false"}`,
      "remove the role from all hosts",
    );
  if (!enabled) {
    if (external || tiers.length > 0)
      report(
        "ceph.enabled",
        `it is false, but ceph.${external ? "external" : "tiers"} is set`,
        "remove one of them",
      );
    else if (
      allHosts &&
      hasCompute(hosts) &&
      !hasOneController(candidate) &&
      settings.glance &&
      !settings.glance.folder
    )
      report(
        "glance.folder",
        "is missing, and without Ceph the controllers have to share their images",
        "mount a shared file system on all of them, and set its path",
      );
    return;
  }
  if (settings.glance?.folder)
    report("glance.folder", "images are in Ceph", "remove it, or set ceph.enabled to false");
  const pools = Object.values(external?.pools ?? ["images", "vms", "volumes"]);
  for (const [i, { name, pool = `volumes-${name}` }] of tiers.entries()) {
    if (pools.includes(pool) && tiers[i]!.pool)
      report(
        `ceph.tiers[${i}].pool`,
        `the cloud already uses the pool ${pool}`,
        "give every tier its own",
      );
    pools.push(pool);
  }
  if (external) {
    if (external.users.cinder === external.users.glance)
      report("ceph.external.users.glance", "Cinder has the same user", "create one for each");
    const { cinder, glance, nova } = external.users;
    if (nova === cinder || nova === glance)
      report(
        "ceph.external.users.nova",
        `${nova === cinder ? "Cinder" : "Glance"} has the same user`,
        "remove it, or create one for Nova",
      );
    return;
  }
  if (tiers.length > 0 && !deviceClass)
    report(
      "ceph.deviceClass",
      "is missing, so the other pools would fill the disks of the tiers too",
      "set the class for them, such as ssd",
    );
  for (const wanted of allHosts
    ? new Set([deviceClass, ...tiers.map((tier) => tier.deviceClass ?? tier.name)])
    : []) {
    // Ceph detects these itself. Its step counts them.
    if (wanted === undefined || wanted === "hdd" || wanted === "ssd") continue;
    const { length } = storage.filter(({ osds }) => osds?.some((osd) => osd.class === wanted));
    if (length < replicas)
      report(
        wanted === deviceClass ? "ceph.deviceClass" : "ceph.tiers",
        `expected ${replicas} or more hosts with an OSD of the class ${wanted}, got ${length}`,
        "set class in hosts[].osds, or choose another deviceClass",
      );
  }
}

function checkServerDisks(
  { settings: { ceph, computeGroups = [], nova } }: Candidate,
  report: Report,
  warn: Report,
): void {
  const usual = nova?.disks ?? (ceph!.enabled ? "ceph" : "local");
  if (usual === "ceph" && !ceph!.enabled)
    report("nova.disks", "the cloud has no Ceph", "remove it");
  for (const [i, { disks, exclusive }] of computeGroups.entries()) {
    if (disks === "ceph" && !ceph!.enabled)
      report(`computeGroups[${i}].disks`, "the cloud has no Ceph", "remove it");
    else if (disks && disks !== usual && !exclusive)
      warn(
        `computeGroups[${i}].exclusive`,
        "chance decides which servers get local disks, and a resize fails if Nova chooses a host of the other kind",
        "set it to true, and give the group its own flavors",
      );
  }
}
