/** What a VM can have beside its processors, memory, disks and cards, and what that means for an import. `%` stands for the names. */

const BLOCKERS = {
  architecture: "it is not an x86 machine (%). Fix: install its application on a new server",
  datastore: "a disk is on a datastore without plain files (%). Fix: move it to VMFS or NFS",
  dependentDisk: "a disk is a raw device, or depends on another disk (%). Fix: clone the VM",
  encrypted: "it is encrypted (%). Fix: decrypt it",
  hibernated:
    "it is suspended, with unwritten data in its memory (%). Fix: resume it, and shut it down",
  hostDevice: "it uses a device of its host (%). Fix: remove the device",
  hostDisk:
    "it uses a disk of its host (%). Fix: move the data to a virtual disk, or detach the disk",
  hostFolder: "it uses a folder of its host (%). Fix: move the data, and remove the folder",
  hostKernel: "it boots a kernel from its host (%). Fix: install a boot loader on its disk",
  inaccessible: "its host doesn't report its state (%). Fix: connect the host and its datastores",
  missingDisk:
    "its export lacks disks (%). Fix: attach them to a SATA controller, and export it again",
  multicast: "a card has a multicast MAC address (%), which libvirt refuses. Fix: give it another",
  noData:
    "its boot disk has no data (%). Fix: export it with its disks, or install it on a new server",
  persistentMemory: "it has persistent memory (%). Fix: move the data to a disk, and remove it",
  protectedMemory:
    "its memory is encrypted (%), which the new server's isn't. Fix: turn that off, if you can accept it",
  sameFile:
    "two disks come from one file (%). Fix: give each disk its own file. For Proxmox, that is STORAGE/NAME beside the configuration",
  sharedDisk: "it shares disks with other VMs (%). Fix: detach them, and turn sharing off",
  snapshotChain: "it has snapshots. Fix: delete them in vSphere",
  tpm: "it has a TPM, whose keys can't move. Fix: decrypt its disks, and remove %",
  unknownDevice:
    "it needs something that the import doesn't know (%). Fix: remove it, if the VM works without it",
  wrongSize:
    "a disk's size differs from its description (%). Fix: copy the right disk. If this is it, correct the description",
} as const;

const NOTES = {
  blank: "a disk has no data (%), and becomes an empty volume",
  bootFirst:
    "it tries the network or a medium before its disks (%). The new server boots from its first disk",
  bootGuess: "its source names no disk to boot from, so the plan takes %. Check the order of disks",
  bootOther: "it boots from none of its disks (%). The new server boots from its first disk",
  changedHardware:
    "Nova can't give it the same hardware (%). Check that its system has the drivers",
  clock: "its hardware clock has % time, and the new server's doesn't. Set that in its system",
  cloudInit:
    "cloud-init will see a new instance, and its old settings (%) don't move. It writes the network's files again, from the ports",
  deployment: "it comes in several variants, and the plan has %",
  detached: "what isn't attached to it stays behind (%)",
  environment:
    "it gets settings from its hypervisor (%). The new server doesn't, so configure it before the move",
  firewall: "the firewall rules of % don't move. Add them to its security group",
  forwarding: "the forwarded ports of % don't move. Give it a floating IP",
  identity: "its serial numbers and vendor names change (%). Check licenses, and mount by UUID",
  keys: "it has Secure Boot's keys (%). If you had turned Secure Boot off in its firmware, set secureBoot to false",
  label: "Nova can't keep %",
  license: "it comes with a license agreement (%). Read that in its description",
  limits: "its limits and reservations don't move (%). Set them in a flavor or a QoS policy",
  lock: "it is locked (%). Wait until that task has ended before you copy it",
  medium: "the media in its drives stay behind (%)",
  missingDevice: "the new server lacks %",
  mtu: "the MTU of % doesn't move. The new network has its own",
  nested: "it runs a hypervisor itself (%). That needs nested virtualization on the compute hosts",
  notLinux:
    "its source names neither Linux nor Windows (%), and convert and adjust may not support it. It is copied unchanged, with its buses. If it is Linux, set system to linux and adjust to true",
  pending: "its pending changes don't move (%). Apply them first, if it needs them",
  policy: "its hypervisor's rules for it don't move (%)",
  promiscuous:
    "% accepts packets for other addresses. Set allowedAddresses or portSecurity of its port",
  readOnly: "read-only disks become writable (%)",
  repeated: "its description has % more than once. The last one counts",
  shortFile: "a file is shorter than its description says (%). Check that it is whole",
  snapshots: "its snapshots stay behind (%). Only its present state moves",
  template: "it is a template (%), and becomes a server",
  trunk: "the VLAN trunk of % doesn't move. Create a trunk in Neutron afterwards",
  tuning: "these settings of its virtual hardware don't move: %",
  uefi: "UEFI's variables stay behind, such as boot entries and its own keys",
  unknown: "the import doesn't know %. Check whether the server works without",
  unknownSystem:
    "its source doesn't name its system. If that is neither Linux nor Windows, set system to other, convert and adjust to false, and each disk's bus. For Windows, set system to windows and adjust to false",
  unplugged: "a card was unplugged (%), so its port has enabled: false",
  unreadable: "the plan leaves out an address that isn't valid (%). Set it in the port",
  volatile: "a disk discards its changes when the VM stops (%). The new volume keeps them",
  watchdog: "its watchdog doesn't move (%). Set hw_watchdog_action in the boot disk's properties",
} as const;

export type Kind = keyof typeof BLOCKERS | keyof typeof NOTES;

export interface Fact {
  readonly kind: Kind;
  /** The device or setting, as its source names it. Never a value that may be a secret. */
  readonly what: string;
}

/** One line for each kind, in the tables' order. */
export function verdicts(facts: readonly Fact[]): Record<"blockers" | "notes", string[]> {
  const byKind = Map.groupBy(facts, ({ kind }): string => kind);
  const lines = (table: Readonly<Record<string, string>>): string[] =>
    Object.entries(table).flatMap(([kind, line]) => {
      const names = new Set(byKind.get(kind)?.map(({ what }) => what));
      return names.size > 0 ? line.replace("%", () => [...names].join(", ")) : [];
    });
  return { blockers: lines(BLOCKERS), notes: lines(NOTES) };
}

/** The keys that have different values. Keys have no case. */
export const repeated = (pairs: readonly (readonly [key: string, value: unknown])[]): Fact[] =>
  [...Map.groupBy(pairs, ([key]) => key.toLowerCase()).values()]
    .filter((group) => new Set(group.map(([, value]) => value)).size > 1)
    .map((group) => ({ kind: "repeated", what: group[0]![0] }));

/** Spellings of a switch, for the patterns of a vocabulary. */
export const OFF = "(0|off|no|false|none|)";
export const isOn = (value: string | undefined): boolean => /^(1|on|yes|true)$/i.test(value ?? "");

/** @param what Names it in a note. Default: the key. */
export type Judge = (key: string, value?: string, what?: string) => Fact[];

/**
 * The words of one part of a format, by what they mean. A reader puts those under `carried` into the Machine, and those under `harmless`
 * make no difference to the new server. Any other word is reported.
 * @param words Regular expressions between spaces, each for a whole `KEY` or `KEY=VALUE` in any case. The first match decides.
 */
export function vocabulary(
  words: Partial<Record<Kind | "carried" | "harmless", string>>,
  otherwise: Kind = "unknown",
): Judge {
  const rows = Object.entries(words).map(([kind, list]) => ({
    kind: kind as keyof typeof words,
    pattern: new RegExp(`^(${list.trim().split(/\s+/).join("|")})(=.*)?$`, "is"),
  }));
  return (key, value = "", what = key) => {
    const kind = rows.find(({ pattern }) => pattern.test(`${key}=${value}`))?.kind ?? otherwise;
    return kind === "carried" || kind === "harmless" ? [] : [{ kind, what }];
  };
}
