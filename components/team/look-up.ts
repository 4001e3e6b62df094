import type { OpenStack, Thing } from "../access/openstack";
import type { Kind } from "../core/teams";
import type { Member } from "./arguments";

/** Ids of what Keystone has already. The provider's look-ups would also run in a preview. */

/** @throws Error if there is none. */
export async function domainId(api: OpenStack, name: string): Promise<string> {
  const query = new URLSearchParams({ name }).toString();
  const [domain] = await api.get<Thing[]>("identity", `/domains?${query}`, "domains");
  if (domain) return domain.id;
  throw new Error(`expected the domain ${name} in Keystone, got none. Fix: see ./cloud drift`);
}

/** @throws Error if there is none. */
export async function accountId(
  api: OpenStack,
  kind: Kind,
  { domain, name }: Member,
): Promise<string> {
  const query = new URLSearchParams({ name, domain_id: await domainId(api, domain) }).toString();
  const [found] = await api.get<Thing[]>("identity", `/${kind}?${query}`, kind);
  if (found) return found.id;
  throw new Error(
    `expected ${name} among the ${kind} of the domain ${domain}, got none. Fix: correct the name, or remove it from the team`,
  );
}
