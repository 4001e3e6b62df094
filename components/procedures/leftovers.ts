import { eventually, type Json, type OpenStack } from "../access/openstack";
import { isOfCloud, nameOf, type State } from "../core/state";

/**
 * What a killed pulumi made in the cloud's API without a note in the state. The next update removes it: it would meet that as a
 * conflict (HTTP 409), and no stack would ever own it.
 */

/** How things of a type are found: service, path, key of the list, and what of the inputs has to be alike, if not only the name. */
type Finder = readonly [
  service: string,
  path: string,
  key: string,
  like?: Readonly<Record<string, string>>,
];

const FINDERS: Readonly<Record<string, Finder>> = {
  "openstack:blockstorage/volumeTypeV3:VolumeTypeV3": ["volumev3", "/types", "volume_types"],
  "openstack:compute/flavor:Flavor": ["compute", "/flavors", "flavors"],
  "openstack:identity/endpointV3:EndpointV3": [
    "identity",
    "/endpoints",
    "endpoints",
    { interface: "interface", serviceId: "service_id" },
  ],
  "openstack:identity/project:Project": ["identity", "/projects", "projects"],
  "openstack:identity/serviceV3:ServiceV3": [
    "identity",
    "/services",
    "services",
    { name: "name", type: "type" },
  ],
  "openstack:identity/user:User": ["identity", "/users", "users"],
  // Users can have images and networks of the same name.
  "openstack:images/image:Image": [
    "image",
    "/v2/images",
    "images",
    { name: "name", visibility: "visibility" },
  ],
  "openstack:networking/network:Network": [
    "network",
    "/v2.0/networks",
    "networks",
    { name: "name", external: "router:external" },
  ],
  "openstack:networking/subnetPool:SubnetPool": ["network", "/v2.0/subnetpools", "subnetpools"],
  "openstack:networking/subnet:Subnet": [
    "network",
    "/v2.0/subnets",
    "subnets",
    { name: "name", networkId: "network_id" },
  ],
};

/** The things of a list that are what was to be made. */
export function matching(list: readonly Json[], inputs: Json, like: Required<Finder>[3]): Json[] {
  return list.filter((each) =>
    Object.entries(like).every(([input, key]) => each[key] === inputs[input]),
  );
}

/**
 * Remove from the cloud what a killed pulumi had begun to make there. What a site's program declares is left alone.
 * @returns the names of their resources.
 */
export async function removeLeftovers(
  { pending, resources }: State,
  login: () => Promise<OpenStack>,
): Promise<string[]> {
  // Pulumi keeps an operation pending even after a later update has done it.
  const done = new Set(
    resources.filter((each) => !each.pendingReplacement).map(({ urn }) => nameOf(urn)),
  );
  const begun = pending
    .flatMap(({ type, resource }) => (type === "creating" ? resource : []))
    .filter((each) => isOfCloud(each) && each.type in FINDERS && !done.has(nameOf(each.urn)));
  const owned = new Set<unknown>(resources.map(({ id }) => id));
  const removed: string[] = [];
  let api: OpenStack | undefined;
  for (const { inputs = {}, type, urn } of begun) {
    api ??= await eventually("a token", 120, login);
    const [service, list, key, like = { name: "name" }] = FINDERS[type] as Finder;
    const found = matching(await api.get<Json[]>(service, list, key), inputs, like);
    for (const each of found.filter(({ id }) => !owned.has(id))) {
      // Names are unique only within a project or domain.
      if (!api.owns(each) || (each.domain_id ?? "default") !== "default") continue;
      await api.remove(service, `${list}/${String(each.id)}`);
      removed.push(nameOf(urn));
    }
  }
  return removed;
}
