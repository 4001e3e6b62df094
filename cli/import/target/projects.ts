import type { Json, OpenStack } from "../../../components/access/openstack";
import {
  type ApiProject,
  COMPUTE,
  IDENTITY,
  ifThere,
  MARK,
  type Named,
  NETWORK,
  query,
  VOLUME,
} from "../api";
import type { Plan, Project } from "../plan";
import { findDomain, findProject, refuse, type Target, type Tenant, UNFINISHED } from "./target";

/** Projects, and what belongs to no project: flavors and key pairs. */

/** One that was there before keeps its quotas. */
export async function ensureProject({ admin, say }: Target, plan: Project): Promise<Tenant> {
  const { description = "", domain, name, quotas } = plan;
  const create = async (): Promise<ApiProject> => {
    say(`${name}: creating the project`);
    const project = {
      name,
      description,
      domain_id: (await findDomain(admin, domain))!.id,
      tags: [UNFINISHED],
    };
    return admin.post(IDENTITY, "/projects", "project", { project });
  };
  const { id, tags } = (await findProject(admin, plan)) ?? (await create());
  if (tags.includes(UNFINISHED)) {
    const { compute = {}, network = {}, volume = {} } = quotas ?? {};
    const isSet = (limits: object): boolean => Object.keys(limits).length > 0;
    if (isSet(compute))
      await admin.ask("PUT", COMPUTE, `/os-quota-sets/${id}`, { quota_set: compute });
    if (isSet(volume))
      await admin.ask("PUT", VOLUME, `/os-quota-sets/${id}`, { quota_set: volume });
    if (isSet(network)) await admin.ask("PUT", NETWORK, `/v2.0/quotas/${id}`, { quota: network });
    await admin.remove(IDENTITY, `/projects/${id}/tags/${UNFINISHED}`);
  }
  return { id, plan };
}

/** Nova and Cinder create things only in the project of the token, so the administrator becomes a member. */
export async function joinProject(
  admin: OpenStack,
  { id }: Pick<Tenant, "id">,
): Promise<OpenStack> {
  if (id === admin.projectId) return admin;
  const [role] = await admin.get<Named[]>(IDENTITY, "/roles?name=member", "roles");
  await admin.ask("PUT", IDENTITY, `/projects/${id}/users/${admin.userId}/roles/${role!.id}`);
  return admin.inProject(id);
}

export interface ApiFlavor extends Named {
  readonly vcpus: number;
  readonly ram: number;
  readonly description: string | null;
  readonly extra_specs?: Size["specs"];
  readonly "os-flavor-access:is_public": boolean;
}

export const allFlavors = (admin: OpenStack): Promise<ApiFlavor[]> =>
  admin.get(COMPUTE, "/flavors/detail?is_public=None", "flavors");

/** A new one is private, for the projects that need it. @returns its id. */
export async function ensureFlavor(
  admin: OpenStack,
  { flavors }: Plan,
  name: string,
  tenant: Tenant,
): Promise<string> {
  const planned = flavors.find((each) => each.name === name);
  const create = ({
    diskGiB: disk,
    ramMiB: ram,
    swapMiB: swap,
    vcpus,
  }: Plan["flavors"][number]): Promise<ApiFlavor> =>
    admin.post(COMPUTE, "/flavors", "flavor", {
      flavor: {
        name,
        vcpus,
        ram,
        disk,
        swap,
        description: MARK,
        "os-flavor-access:is_public": false,
      },
    });
  const flavor =
    (await allFlavors(admin)).find((each) => each.name === name) ?? (await create(planned!));
  const path = `/flavors/${flavor.id}`;
  if (flavor["os-flavor-access:is_public"]) return flavor.id;
  const access = await admin.get<Json[]>(COMPUTE, `${path}/os-flavor-access`, "flavor_access");
  if (
    access.length === 0 &&
    flavor.description === MARK &&
    Object.keys(planned?.extraSpecs ?? {}).length > 0
  )
    await admin.ask("POST", COMPUTE, `${path}/os-extra_specs`, {
      extra_specs: planned!.extraSpecs,
    });
  if (access.every(({ tenant_id }) => tenant_id !== tenant.id))
    await admin.ask("POST", COMPUTE, `${path}/action`, { addTenantAccess: { tenant: tenant.id } });
  return flavor.id;
}

/** From this microversion on, a key pair's name may have dots and @. */
const ANY_NAME = "2.92";

/** Those of users who exist. */
export async function ensureKeyPairs({ admin, say }: Target, { keyPairs }: Plan): Promise<void> {
  for (const { domain, name, publicKey, user } of keyPairs) {
    const domain_id = (await findDomain(admin, domain))?.id;
    const [owner] = domain_id
      ? await admin.get<Named[]>(IDENTITY, `/users${query({ domain_id, name: user })}`, "users")
      : [];
    if (!owner) {
      say(
        `warning: the key pair ${name} has no user ${user} in the domain ${domain}. Fix: create the user, and run the import again`,
      );
      continue;
    }
    const found = await ifThere(
      admin.get<Json>(
        COMPUTE,
        `/os-keypairs/${encodeURIComponent(name)}?user_id=${owner.id}`,
        "keypair",
      ),
    );
    if (!found)
      await admin.ask(
        "POST",
        COMPUTE,
        "/os-keypairs",
        { keypair: { name, type: "ssh", public_key: publicKey, user_id: owner.id } },
        ANY_NAME,
      );
    else if (String(found.public_key).trim() !== publicKey.trim())
      say(`warning: ${user} has another key pair ${name} already. Fix: rename it in the plan`);
  }
}

export interface Size {
  readonly cores: number;
  readonly ram: number;
  readonly specs: Readonly<Record<string, string>>;
}

export function checkFlavor(
  there: readonly ApiFlavor[],
  { flavors }: Plan,
  server: Project["servers"][number],
): Size {
  const [found, planned] = [
    there.find(({ name }) => name === server.flavor),
    flavors.find(({ name }) => name === server.flavor),
  ];
  const size = found
    ? { cores: found.vcpus, ram: found.ram, specs: found.extra_specs ?? {} }
    : planned && { cores: planned.vcpus, ram: planned.ramMiB, specs: planned.extraSpecs };
  if (!size)
    refuse(
      server.name,
      `there is no flavor ${server.flavor}`,
      "choose one of the cloud, or add it to flavors in the plan",
    );
  if (planned && (planned.vcpus !== size.cores || planned.ramMiB !== size.ram))
    refuse(
      server.name,
      `expected the flavor ${server.flavor} with ${planned.vcpus} CPUs and ${planned.ramMiB} MiB, got ${size.cores} and ${size.ram}`,
      "rename it in the plan, or remove it from flavors",
    );
  // An interrupted import may not have set them yet.
  const isBare = found?.description === MARK && Object.keys(size.specs).length === 0;
  const lacking = Object.entries(planned?.extraSpecs ?? {}).find(
    ([key, value]) => size.specs[key] !== value,
  );
  if (lacking && !isBare)
    refuse(
      server.name,
      `expected the flavor ${server.flavor} with ${lacking.join("=")}, got ${size.specs[lacking[0]] ?? "none"}`,
      "rename it in the plan, or remove it from flavors",
    );
  return size;
}
