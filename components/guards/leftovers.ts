import * as fs from "node:fs";
import * as path from "node:path";
import { keystoneUrl } from "../openstack/oslo";
import { plainSecrets } from "../secrets";
import { eventually, type Json, OpenStack } from "../access/openstack";
import { stackCloud } from "../../cli/project/stack";
import { cloudFolder } from "../core/paths";
import { pulumi } from "../../cli/project/pulumi";
import { stackSecrets } from "../../cli/project/state";

/**
 * What an `up` that failed or was killed leaves unfinished. The next one repeats steps, and removes what was made in the cloud without a
 * note of it: it would meet that as a conflict (HTTP 409), and nobody would ever own it.
 */

/** What pulumi had begun when it was killed. */
export interface Pending {
  readonly type: string;
  readonly resource: { readonly urn: string; readonly type: string; readonly inputs: Json };
}

interface State {
  readonly deployment?: {
    readonly pending_operations?: readonly Pending[];
    readonly resources?: readonly {
      readonly urn: string;
      readonly id?: string;
      initErrors?: string[];
    }[];
  };
}

function exported(stack: string): State {
  return JSON.parse(pulumi(["stack", "export", "--stack", stack])) as State;
}

const leftovers = (stack: string): string => path.join(cloudFolder(stack), "leftovers.json");
const read = (file: string): Pending[] =>
  fs.existsSync(file) ? (JSON.parse(fs.readFileSync(file, "utf8")) as Pending[]) : [];

/** Note in the stack's state what is unfinished: also steps that failed, by their URNs. */
export function noteUnfinished(stack: string, failed: readonly string[] = []): void {
  const state = exported(stack);
  const pending = state.deployment?.pending_operations ?? [];
  if (pending.length + failed.length === 0) return;
  const cut = pending.filter(({ type }) => type === "updating").map(({ resource }) => resource.urn);
  runAgain(state, [...failed, ...cut]);
  const made = pending.filter(
    ({ type, resource }) => type === "creating" && resource.type in FINDERS,
  );
  if (made.length > 0) {
    const file = leftovers(stack);
    fs.writeFileSync(`${file}.new`, JSON.stringify([...read(file), ...made]), { mode: 0o600 });
    fs.renameSync(`${file}.new`, file);
  }
  // Secrets are encrypted in it. This forgets what is pending, and fails while another `up` runs.
  pulumi(["stack", "import", "--stack", stack], JSON.stringify(state));
}

/**
 * Have the next `up` run these steps, whatever their inputs. Pulumi keeps the inputs of the last success: if somebody takes a change back
 * whose step failed half way, it would see no difference.
 */
export function runAgain({ deployment }: State, urns: readonly string[]): void {
  for (const resource of deployment?.resources ?? [])
    if (urns.includes(resource.urn)) resource.initErrors = ["its last update did not end well"];
}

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

/** Remove from the cloud what a killed pulumi had begun to make there. */
export async function removeLeftovers(stack: string): Promise<void> {
  const file = leftovers(stack);
  if (!fs.existsSync(file)) return;
  try {
    await removeFromCloud(stack, read(file));
    fs.rmSync(file);
  } catch (error) {
    // This `up` may be what repairs the API.
    console.log(
      `${(error as Error).message}. The next ./cloud up removes what an interrupted one left`,
    );
  }
}

async function removeFromCloud(stack: string, pending: readonly Pending[]): Promise<void> {
  const cloud = stackCloud(stack);
  const { seed = "", secrets } = stackSecrets(stack);
  const adminPassword =
    secrets?.["keystone-admin"] ?? plainSecrets(cloud, seed).get("keystone-admin") ?? "";
  const admin = { adminPassword, authUrl: keystoneUrl(cloud, "public") };
  const api = await eventually("a token", 120, () => OpenStack.admin(admin));
  // What an `up` has made since then stays.
  const owned = new Set<unknown>(exported(stack).deployment?.resources?.map(({ id }) => id));
  for (const { resource } of pending) {
    const [service, list, key, like = { name: "name" }] = FINDERS[resource.type] as Finder;
    const found = matching(await api.get<Json[]>(service, list, key), resource.inputs, like);
    for (const each of found.filter(({ id }) => !owned.has(id))) {
      await api.remove(service, `${list}/${String(each.id)}`);
      console.log(`removed ${String(resource.urn.split("::").pop())}, left by an interrupted run`);
    }
  }
}
