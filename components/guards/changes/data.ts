import type { Cloud } from "../../config";
import { builtRoles } from "../../config/retired";
import { isMap } from "../../config/tree";
import { type Inputs, isOfCloud, nameOf, type ResourceState } from "../../core/state";
import { askFor, staleConsent } from "./consent";

/** The second net: whatever the options say, no plan deletes or replaces a resource that holds data without consent. Pure. */

/** The inputs of each resource that the program declares, by `plannedKey`. One that isn't known yet is left out. */
export type PlannedInputs = ReadonlyMap<string, Inputs>;

export const plannedKey = (type: string, name: string): string => `${type}::${name}`;

/** The stack recreates these from its options. Any other type counts as one that holds data. */
const WITHOUT_DATA =
  /^pulumi:providers:|:(?:CloudInitDisk|Domain|EndpointV3|Flavor|QuotaSetV2|QuotaV2|QuoteSetV3|RoleAssignment|ServiceV3|User)$|^libvirt:index\/network:/;

/** The public images that `up` builds. It builds those of services too. */
const BUILT = /^(?:test(?:-kernel|-ramdisk)?|debian-13)$/;

/** Inputs that change in place, or that Pulumi ignores. A change of any other counts as a replacement. */
export const IN_PLACE: Readonly<Record<string, readonly string[]>> = {
  "command:local:Command": ["addPreviousOutputInEnv", "create", "delete", "environment", "stdin"],
  "libvirt:index/volume:Volume": ["baseVolumeId", "size"],
  "openstack:blockstorage/volumeTypeV3:VolumeTypeV3": ["extraSpecs", "isPublic", "name"],
  "openstack:identity/project:Project": ["description", "name"],
  "openstack:images/image:Image": ["minDiskGb", "minRamMb", "name", "properties", "visibility"],
  "openstack:networking/network:Network": ["adminStateUp", "external", "name", "shared"],
  "openstack:networking/subnet:Subnet": [
    ...["allocationPools", "dnsNameservers", "enableDhcp", "gatewayIp", "name", "noGateway"],
  ],
  "openstack:networking/subnetPool:SubnetPool": ["prefixes"],
};

function holdsData({ custom, inputs = {}, retainOnDelete, type, urn }: ResourceState): boolean {
  if (!custom || retainOnDelete || WITHOUT_DATA.test(type)) return false;
  if (type.startsWith("command:")) return inputs.delete !== undefined;
  if (!type.endsWith(":Image")) return true;
  return nameOf(urn).startsWith("content-image-") && !BUILT.test(String(inputs.name));
}

export function dataRefusals(
  cloud: Pick<Cloud, "consent" | "hosts">,
  resources: readonly ResourceState[],
  planned: PlannedInputs,
): string[] {
  const { consent = [] } = cloud;
  const names = new Set([...planned.keys()].map(nameOf));
  const holders = resources.filter((each) => isOfCloud(each) && holdsData(each));
  const losses = holders.flatMap((resource) => {
    const name = nameOf(resource.urn);
    const inputs = planned.get(plannedKey(resource.type, name));
    const isLost = inputs ? isReplaced(resource, inputs) : !goesByProcedure(cloud, resource, names);
    return isLost ? { resource, entry: `${inputs ? "replace" : "delete"} ${name}` } : [];
  });
  const stale = consent.filter((entry) =>
    entry.startsWith("delete ")
      ? names.has(entry.slice("delete ".length))
      : entry.startsWith("replace ") && !losses.some((loss) => loss.entry === entry),
  );
  return [
    ...losses
      .filter(
        ({ entry, resource }) => !consent.includes(entry) && !followsOption(resource, consent),
      )
      .map(({ entry }) => `the plan would ${entry}, which holds data. ${askFor(entry)}`),
    ...stale.map(staleConsent),
  ];
}

function isReplaced({ inputs = {}, type }: ResourceState, planned: Inputs): boolean {
  return Object.entries(planned).some(
    ([name, value]) => !IN_PLACE[type]?.includes(name) && !isPartOf(value, inputs[name]),
  );
}

/** A provider adds its defaults to the inputs in the state. */
function isPartOf(planned: unknown, recorded: unknown): boolean {
  if (Array.isArray(planned))
    return (
      Array.isArray(recorded) &&
      planned.length === recorded.length &&
      planned.every((each, i) => isPartOf(each, recorded[i]))
    );
  if (!isMap(planned)) return planned === undefined || planned === recorded;
  return (
    isMap(recorded) &&
    Object.entries(planned).every(
      ([name, each]) => name === "__defaults" || isPartOf(each, recorded[name]),
    )
  );
}

/** A host is removed, gives up the role storage, or is reinstalled. host-life.ts has checked that. */
function goesByProcedure(
  { hosts }: Pick<Cloud, "hosts">,
  { deletedWith, urn }: ResourceState,
  planned: ReadonlySet<string>,
): boolean {
  // Only the state forgets it: it went with the only controller's databases.
  if (deletedWith?.includes(":Databases::")) return !planned.has(nameOf(deletedWith));
  const [, kind, rest = ""] =
    /^(?:lab|libvirt)-(host|disk|root|store)-(.+)/.exec(nameOf(urn)) ?? [];
  if (!kind) return false;
  const [, shorter, number] = (kind === "root" ? /^(.+)-(\d+)$/.exec(rest) : null) ?? [];
  const own = hosts.find(({ name }) => name === rest);
  const host = own ?? hosts.find(({ name }) => name === shorter);
  if (!host) return true;
  if (kind === "root") return (own ? 1 : Number(number)) < host.rebuild;
  return kind !== "host" && !builtRoles(host).includes("storage");
}

/** Whether the stack consents to the change of the option that the resource is made from. */
function followsOption({ inputs = {}, urn }: ResourceState, consent: readonly string[]): boolean {
  const [name, given] = [nameOf(urn), String(inputs.name)];
  // A subnet is named after its network and its range.
  const [network, cidr] = given.split(" ");
  const options: Readonly<Record<string, readonly string[]>> = {
    "content-": ["content.enabled"],
    "content-image-": [`content.images.${given}`, `content.images.${given}.checksum`],
    "content-volume-type-": [`volumeBackends.${given}`, `ceph.tiers.${given}`],
    "providers-network-": [`providerNetworks.${given}`],
    "providers-subnet-": ["", `.subnets.${cidr!}`, `.subnets.${cidr!}.ipv6Mode`].map(
      (part) => `providerNetworks.${network!}${part}`,
    ),
    "providers-pool-ipv6": ["neutron.ipv6Pool"],
    "libvirt-pool-": [`libvirt.hypervisors.${name.slice("libvirt-pool-".length)}`],
    "libvirt-sweep-": [`libvirt.hypervisors.${name.slice("libvirt-sweep-".length)}`],
  };
  return Object.entries(options)
    .flatMap(([prefix, names]) => (name.startsWith(prefix) ? names : []))
    .some((option) =>
      consent.some(
        (entry) => entry === `remove ${option}` || entry.startsWith(`set ${option} to `),
      ),
    );
}
