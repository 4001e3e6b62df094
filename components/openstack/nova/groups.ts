import type { Cloud, HostConfig } from "../../config";
import { type Group, groupsOf, type PciDevice } from "../../config/groups";
import { type IniSections, merged } from "../../util/render";

/** What compute groups add to nova.conf and to flavors. */

/** Nova's own. */
const FILTERS = [
  "ComputeFilter",
  "ComputeCapabilitiesFilter",
  "ImagePropertiesFilter",
  "ServerGroupAntiAffinityFilter",
  "ServerGroupAffinityFilter",
];

const NEEDED_FILTERS: Readonly<Record<string, (group: Group) => unknown>> = {
  AggregateInstanceExtraSpecsFilter: ({ properties }) => Object.keys(properties).length,
  NUMATopologyFilter: ({ dedicatedCpus, hugePages }) => dedicatedCpus ?? hugePages,
  PciPassthroughFilter: ({ pciDevices }) => pciDevices.length,
};

/** Whether a flavor's extra specs have to match its host's aggregates. */
export const matchesProperties = ({ computeGroups }: Cloud): boolean =>
  computeGroups.some(NEEDED_FILTERS.AggregateInstanceExtraSpecsFilter!);

/** What Placement knows a group's hosts by. */
export function traitOf(group: string): string {
  return `CUSTOM_GROUP_${group.toUpperCase().replaceAll("-", "_")}`;
}

/** Properties of a flavor or an aggregate as text, with the one that asks for a group. */
export function novaProperties(
  own: Group["properties"] = {},
  group?: string,
): Record<string, string> {
  return {
    ...Object.fromEntries(Object.entries(own).map(([key, value]) => [key, String(value)])),
    ...(group === undefined ? {} : { [`trait:${traitOf(group)}`]: "required" }),
  };
}

export function controllerSections(cloud: Cloud): IniSections {
  const groups = cloud.computeGroups;
  const more = Object.keys(NEEDED_FILTERS).filter((name) => groups.some(NEEDED_FILTERS[name]!));
  return {
    ...aliases(cloud),
    ...(more.length > 0
      ? { filter_scheduler: { enabled_filters: [...FILTERS, ...more].join(",") } }
      : {}),
    ...(groups.some(({ exclusive }) => exclusive)
      ? { scheduler: { enable_isolated_aggregate_filtering: true } }
      : {}),
  };
}

export function computeSections(cloud: Cloud, host: Pick<HostConfig, "groups">): IniSections {
  const own = groupsOf(cloud, host);
  const devices = own.flatMap(({ pciDevices }) => pciDevices).flatMap(deviceSpecs);
  return merged([
    aliases(cloud),
    devices.length > 0 ? { pci: { device_spec: [...new Set(devices)] } } : {},
    ...own.flatMap(({ cpuModel, dedicatedCpus, sharedCpus }): IniSections[] => [
      cpuModel ? { libvirt: { cpu_mode: "custom", cpu_models: cpuModel } } : {},
      dedicatedCpus ? { compute: { cpu_dedicated_set: dedicatedCpus } } : {},
      sharedCpus ? { compute: { cpu_shared_set: sharedCpus } } : {},
    ]),
  ]);
}

/** All hosts need them: a resize to a flavor with a device reads them on the server's old host, too. */
function aliases({ computeGroups }: Cloud): IniSections {
  const all = computeGroups
    .flatMap(({ pciDevices }) => pciDevices)
    .map((device) =>
      JSON.stringify({
        name: device.alias,
        device_type: `type-${device.type.toUpperCase()}`,
        ...ids(device),
      }),
    );
  return all.length > 0 ? { pci: { alias: [...new Set(all)] } } : {};
}

function deviceSpecs(device: PciDevice): string[] {
  const places = device.addresses.length > 0 ? device.addresses : [undefined];
  return places.map((address) => JSON.stringify({ ...ids(device), address }));
}

function ids({ id }: PciDevice): Record<string, string> {
  return { vendor_id: id.slice(0, 4), product_id: id.slice(5) };
}
