import { type Cloud, type HostConfig } from "../../../components/config";
import { cephDevices } from "../../../components/config/hosts";
import { hostLinks } from "../../../components/hosts/networkd";
import { printable } from "../../../components/util/text";
import { type Disk, type Facts, gib } from "./facts";

/** Whether a server is what its entry says, before anything is erased. Pure. */

/** Debian, OpenStack's code, logs and a small database. */
export const LEAST_SYSTEM_GIB = 12;
/** The name of the partitions that the installer makes, before the id of the installation. */
export const PARTITIONS = "openstack-ha";

export function diskAt({ disks }: Facts, path: string): Disk | undefined {
  return disks.find(({ partitionPaths, paths }) => [...paths, ...partitionPaths].includes(path));
}

export const describeDisk = ({ bytes, label, path }: Disk): string =>
  printable(`${path} (${[gib(bytes), label].filter(Boolean).join(", ")})`);

export function missingDisk(option: string, path: string, facts: Facts): string {
  const there = facts.disks.map(describeDisk).join(", ") || "none";
  return `${option}: there is no disk ${path}. Fix: choose from those that it has: ${there}`;
}

/** Each with its option and its fix. */
export function objections(cloud: Cloud, host: HostConfig, facts: Facts): string[] {
  const ports = portObjections(cloud, host, facts);
  return [
    ...(facts.isUefi
      ? []
      : ["expected UEFI, got a legacy BIOS. Fix: set the boot mode in the firmware"]),
    ...ports,
    ...(ports.length > 0 || facts.way.startsWith("planned") ? [] : [wrongWay(host, facts)]),
    ...diskObjections(host, facts),
  ];
}

function portObjections(cloud: Cloud, host: HostConfig, { ports }: Facts): string[] {
  const there = ports.map(
    ({ hasLink, label, mac }) => `${label} (${mac}${hasLink ? "" : ", no link"})`,
  );
  return [...hostLinks(cloud, host).values()]
    .filter(
      ({ kind, mac, name }) =>
        kind === "port" &&
        !ports.some((each) => each.label === name && each.mac === (mac ?? each.mac)),
    )
    .map(
      ({ mac, name }) =>
        `interfaces.${name}: there is no port ${mac ? `with the MAC address ${mac}` : "of this name"}. Fix: set its mac to one of ${there.join(", ") || "a port that Debian has a driver for"}`,
    );
}

function wrongWay({ ports }: HostConfig, { way }: Facts): string {
  const working = way === "bond" ? "an LACP bond of all its ports" : `the ${way} alone`;
  return `nics.management: it doesn't answer through ${ports.management!.name}, but through ${working}. Fix: make its interfaces match the cables and the switch`;
}

function diskObjections(host: HostConfig, facts: Facts): string[] {
  // One that is missing now may be a logical volume. The precheck reports the others.
  const ofCeph = cephDevices(host).map((path) => diskAt(facts, path));
  const paths = host.install!.disks;
  return paths.flatMap((path, i) => {
    const option = `install.disks[${i}]`;
    const disk = facts.disks.find((each) => each.paths.includes(path));
    if (!disk) return missingDisk(option, path, facts);
    if (paths.slice(0, i).some((each) => disk.paths.includes(each)))
      return `${option}: ${path} and ${paths[0]!} are one disk. Fix: name two disks, or one`;
    if (ofCeph.includes(disk) || disk.content.some((each) => each.startsWith("ceph_")))
      return `${option}: ${path} belongs to Ceph, and an installation never erases such a disk. Fix: choose another. If no cluster needs it, run \`./cloud host wipe ${host.name}\``;
    return disk.bytes < LEAST_SYSTEM_GIB * 2 ** 30
      ? `${option}: ${path} has ${gib(disk.bytes)}. Fix: choose one of ${LEAST_SYSTEM_GIB} GiB or more`
      : [];
  });
}

/**
 * The system disks whose content the operator has to give up.
 * @param isExpendable For the name of a partition: an interrupted installation made it, or the one that is being replaced.
 */
export function disksWithData(
  host: HostConfig,
  facts: Facts,
  isExpendable: (name: string) => boolean,
): Disk[] {
  return host
    .install!.disks.map((path) => diskAt(facts, path)!)
    .filter(
      ({ content, partitions }) =>
        content.length > 0 && !(partitions.length > 0 && partitions.every(isExpendable)),
    );
}
