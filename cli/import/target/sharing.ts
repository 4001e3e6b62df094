import type { OpenStack } from "../../../components/access/openstack";
import { NETWORK, neutron, type Neutron } from "../api";
import type { Plan, Project } from "../plan";
import type { Networks } from "./addresses";
import { findDomain, findProject, marked, type Target, type Tenant } from "./target";

/**
 * Networks that are shared with single projects. The plans of both projects have the rule, and the one that comes later creates it.
 * A tag of the network says so, and its owner may remove the rule afterwards.
 */

type Other = Project["networks"][number]["sharedWith"][number];

const isSame = (other: Other, { domain, name }: Project): boolean =>
  other.project === name && other.domain === domain;

async function idOf(admin: OpenStack, { domain, project }: Other): Promise<string | undefined> {
  if (!(await findDomain(admin, domain))) return undefined;
  return (await findProject(admin, { domain, name: project }))?.id;
}

/** A network of the plan that this project may use, without owning it. */
export function plannedFor(
  whole: Plan,
  plan: Project,
  name: string,
): Project["networks"][number] | undefined {
  return whole.projects.flatMap((owner) =>
    owner.networks.filter(
      (each) =>
        each.name === name &&
        (each.shared === true ||
          each.sharedWith.some((other) => isSame(other, plan)) ||
          plan.sharedNetworks.some((other) => other.network === name && isSame(other, owner))),
    ),
  )[0];
}

/** A network of the cloud that the import will share with this project. */
export async function promisedTo(
  admin: OpenStack,
  networks: Networks,
  plan: Project,
  id: string | undefined,
  name: string,
): Promise<Neutron["networks"] | undefined> {
  for (const other of plan.sharedNetworks.filter(({ network }) => network === name)) {
    const found = networks.own(await idOf(admin, other), name);
    if (found && !(id && found.tags.includes(marked(id)))) return found;
  }
  return undefined;
}

async function share(admin: OpenStack, network_id: string, target_tenant: string): Promise<void> {
  const [{ id: object_id, project_id, tags }] = (await neutron(admin, "networks", {
    id: network_id,
  })) as [Neutron["networks"]];
  if (tags.includes(marked(target_tenant))) return;
  const rule = { object_type: "network", object_id, action: "access_as_shared", target_tenant };
  const there = await neutron(admin, "rbac-policies", { object_id, action: rule.action });
  if (there.every((each) => each.target_tenant !== target_tenant))
    await admin.ask("POST", NETWORK, "/v2.0/rbac-policies", {
      rbac_policy: { ...rule, project_id },
    });
  const tag = encodeURIComponent(marked(target_tenant));
  await admin.ask("PUT", NETWORK, `/v2.0/networks/${object_id}/tags/${tag}`);
}

export async function ensureSharing(
  { admin, say }: Target,
  networks: Networks,
  { id, plan }: Tenant,
): Promise<void> {
  for (const { name, sharedWith } of plan.networks)
    for (const other of sharedWith) {
      const user = await idOf(admin, other);
      if (user) await share(admin, networks.own(id, name)!.id, user);
      else
        say(
          `warning: the network ${name} can't be shared with the project ${other.project} yet. Fix: import that project, or create it and run the import again`,
        );
    }
  for (const other of plan.sharedNetworks) {
    const found = networks.own(await idOf(admin, other), other.network);
    if (found) await share(admin, found.id, id);
    else
      say(
        `warning: ${plan.name} can't use the network ${other.network} of the project ${other.project} yet. Fix: import that project, or create the network and run the import again`,
      );
  }
}
