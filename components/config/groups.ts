import type { Cloud, HostConfig } from "./cloud";
import { chooseAmong } from "./errors";
import { type Candidate, checkNames, type PlacedHost, type Report } from "./rules";

/** Groups and availability zones of compute hosts (docs/groups.md), and their rules. */

export type Group = Cloud["computeGroups"][number];
export type PciDevice = Group["pciDevices"][number];

/** Nova's zone for hosts that are in no other. */
export const DEFAULT_ZONE = "nova";

/** The property that marks an aggregate as one of the stack. */
export const MARK = "openstack-ha";

export function groupsOf(
  { computeGroups }: Pick<Cloud, "computeGroups">,
  { groups = [] }: Pick<HostConfig, "groups">,
): Group[] {
  return computeGroups.filter(({ name }) => groups.includes(name));
}

/** The zones besides the default one. */
export function zonesOf({ hosts }: Pick<Cloud, "hosts">): string[] {
  return [...new Set(hosts.flatMap(({ availabilityZone }) => availabilityZone ?? []))];
}

/** The numbers in a list such as `0-3,8`. */
export function cpuNumbers(list = ""): number[] {
  return [...list.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => Number(first) + i),
  );
}

export function checkGroups({ hosts, settings }: Candidate, report: Report, warn: Report): void {
  const groups = settings.computeGroups;
  if (!groups) return;
  const names = groups.map(({ name }) => name);
  const checkKnown = (path: string, name: string | undefined): void => {
    if (name === undefined || names.includes(name)) return;
    const fix = names.length > 0 ? chooseAmong(name, names) : "add it to computeGroups";
    report(path, `there is no compute group ${name}`, fix);
  };

  checkNames("computeGroups", groups, "group", report);
  for (const [i, group] of groups.entries()) checkGroup(`computeGroups[${i}]`, group, report, warn);
  checkAliases(groups, report);
  for (const host of hosts) {
    for (const name of host.groups ?? []) checkKnown(`hosts[${host.index}].groups`, name);
    checkMember(host, groupsOf({ computeGroups: groups }, { groups: host.groups ?? [] }), report);
  }
  checkZones(hosts, report);
  for (const [i, { group }] of (settings.content?.flavors ?? []).entries())
    checkKnown(`content.flavors[${i}].group`, group);
}

function checkGroup(path: string, group: Group, report: Report, warn: Report): void {
  for (const option of ["dedicatedCpus", "sharedCpus"] as const) {
    const range = group[option]?.split(",").find((each) => cpuNumbers(each).length === 0);
    if (range) report(`${path}.${option}`, `${range} is empty`, "write the lower number first");
  }
  const dedicated = new Set(cpuNumbers(group.dedicatedCpus));
  const both = cpuNumbers(group.sharedCpus).find((cpu) => dedicated.has(cpu));
  if (both !== undefined)
    report(
      `${path}.sharedCpus`,
      `processor ${both} is in dedicatedCpus too`,
      "list it in one of them",
    );
  for (const key of ["availability_zone", MARK].filter((each) => each in group.properties))
    report(
      `${path}.properties.${key}`,
      "the deployment sets this property",
      key === MARK ? "remove it" : "set availabilityZone for each host",
    );
  if (group.hugePages && !group.exclusive)
    warn(
      `${path}.exclusive`,
      "Nova counts huge pages as free memory for servers that can't use them, so a host can run out of memory",
      "set it to true",
    );
}

/** One alias can stand for several products, but Nova refuses it with two types. */
function checkAliases(groups: readonly Group[], report: Report): void {
  const all = groups.flatMap(({ pciDevices }) => pciDevices);
  for (const [i, { pciDevices }] of groups.entries()) {
    for (const [j, { alias, type }] of pciDevices.entries()) {
      const first = all.find((each) => each.alias === alias)!;
      if (first.type === type) continue;
      report(
        `computeGroups[${i}].pciDevices[${j}].alias`,
        `${alias} already stands for a device of the type ${first.type}`,
        "choose another alias",
      );
    }
  }
}

/** What only one of a host's groups can set. */
const SINGLE: Readonly<Record<string, (group: Group) => unknown>> = {
  cpuModel: ({ cpuModel }) => cpuModel,
  "dedicatedCpus or sharedCpus": ({ dedicatedCpus, sharedCpus }) => dedicatedCpus ?? sharedCpus,
  disks: ({ disks }) => disks,
  exclusive: ({ exclusive }) => exclusive,
  hugePages: ({ hugePages }) => hugePages,
};

function checkMember(host: PlacedHost, own: readonly Group[], report: Report): void {
  const { index, name, roles } = host;
  for (const option of ["availabilityZone", "groups"] as const) {
    if (host[option]?.length && !roles.includes("compute"))
      report(`hosts[${index}].${option}`, `${name} does not have the role compute`, "remove it");
  }
  for (const [option, valueOf] of Object.entries(SINGLE)) {
    const [first, second] = own.filter(valueOf);
    if (first && second)
      report(
        `hosts[${index}].groups`,
        `${first.name} and ${second.name} both set ${option}`,
        "set it in one of them, or give the host its own group",
      );
  }
}

/** Nova's database ignores capitals, and its scheduler doesn't. */
function checkZones(hosts: readonly PlacedHost[], report: Report): void {
  const spellings = new Map([[DEFAULT_ZONE, DEFAULT_ZONE]]);
  for (const { availabilityZone: zone = DEFAULT_ZONE, index } of hosts) {
    const first = spellings.get(zone.toLowerCase()) ?? zone;
    spellings.set(zone.toLowerCase(), first);
    if (first !== zone)
      report(
        `hosts[${index}].availabilityZone`,
        `${zone} differs from the zone ${first} only in capitals`,
        `write ${first}`,
      );
  }
}
