import type { Machine } from "./model";

/** Operating systems, by the names that VMware, VirtualBox, oVirt and people give them. The first match decides. */
const NAMES = [
  [
    "other",
    /bsd|solaris|sunos|illumos|darwin|mac ?os|(?<![a-z])os ?x(?!86|64)|netware|(?<![a-z])os\/?2|ecomstation|(?<![a-z])(ms|free)?-?dos|unixware|openserver|vmkernel|esxi|qnx|haiku|junos|pfsense|opnsense|win(dows)? ?(3\.?1|95|98|me(?=guest|\b))(?![\da-z]*\d)/i,
  ],
  ["windows", /windows|^win(?!d ?river)/i],
  [
    "linux",
    /linux|ubuntu|debian|centos|rhel|red ?hat|fedora|suse|sles|oracle|photon|coreos|rhcos|flatcar|alma|rocky|gentoo|mandr[ai]|asianux|euler|kylin|pardus|fusionos|xandros|alpine|wind ?river|^(nld|oes|sjds|crx)/i,
  ],
] as const;

/** OsType of CIM_OperatingSystem, and oVirt's additions. Any other number above 0 is another system. */
const CIM = {
  linux: [36, 79, 80, 125, ...range(82, 101), ...range(106, 109)],
  windows: [18, 58, 67, 103, 105, ...range(69, 77), ...range(111, 117), ...range(120, 122)],
};
const CIM_UNKNOWN = [0, 66];

function range(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

/** @param names The most reliable first. */
export function systemOf(names: readonly (string | undefined)[], cim = 0): Machine["system"] {
  for (const name of names) {
    const found = NAMES.find(([, pattern]) => pattern.test(name ?? ""));
    if (found) return found[0];
  }
  // Makers of appliances fill in any number, and choose the name.
  if (names.some((name) => /^other/i.test(name ?? ""))) return "other";
  if (CIM.linux.includes(cim)) return "linux";
  if (CIM.windows.includes(cim)) return "windows";
  return CIM_UNKNOWN.includes(cim) ? undefined : "other";
}

/** Whether such a name is of a system for ARM, POWER or IBM Z. */
export const isForeign = (name = ""): boolean =>
  /(^|[^a-z])arm|arm64|aarch64|ppc64|s390/i.test(name);
