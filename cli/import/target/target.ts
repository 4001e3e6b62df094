import type { OpenStack } from "../../../components/access/openstack";
import { printable } from "../../../components/util/text";
import { type ApiProject, IDENTITY, MARK, type Named, query } from "../api";
import type { Project } from "../plan";
import type { Say } from "../tools";
import type { Ceph } from "./ceph";

/** The cloud that an import fills. It has no state of its own: what it creates there carries a mark, by which the next run finds it. */

export interface Target {
  readonly admin: OpenStack;
  /** Without it, disks go through Glance. */
  readonly ceph?: Ceph | undefined;
  readonly say: Say;
}

/** A project of the plan that exists there. */
export interface Tenant {
  readonly id: string;
  readonly plan: Project;
}

/** A tag, or a key of metadata, until the thing is as planned. */
export const UNFINISHED = `${MARK}-unfinished`;

/** The description or tag of what has no metadata. */
export const marked = (id: string): string => `${MARK} ${id}`;

export function refuse(where: string, what: string, fix: string): never {
  throw new Error(printable(`${where}: ${what}. Fix: ${fix}`));
}

export async function findDomain(admin: OpenStack, name: string): Promise<Named | undefined> {
  return (await admin.get<Named[]>(IDENTITY, `/domains${query({ name })}`, "domains"))[0];
}

export async function findProject(
  admin: OpenStack,
  { domain, name }: Pick<Project, "domain" | "name">,
): Promise<ApiProject | undefined> {
  const found =
    (await findDomain(admin, domain)) ??
    refuse(name, `the cloud has no domain ${domain}`, "create it, or change domain in the plan");
  return (
    await admin.get<ApiProject[]>(
      IDENTITY,
      `/projects${query({ domain_id: found.id, name })}`,
      "projects",
    )
  )[0];
}
