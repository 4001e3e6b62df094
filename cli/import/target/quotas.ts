import type { OpenStack } from "../../../components/access/openstack";
import { type ApiProject, COMPUTE, NETWORK, neutron, VOLUME } from "../api";
import type { Project } from "../plan";
import { floatingIpsOf, type PlannedPort } from "./addresses";
import { marked, refuse, UNFINISHED } from "./target";

/** Whether a project's quotas have room for its import. */

const APIS = {
  compute: { type: COMPUTE, path: "/os-quota-sets", usage: "/detail", defaults: "/defaults" },
  volume: { type: VOLUME, path: "/os-quota-sets", usage: "?usage=true", defaults: "/defaults" },
  network: { type: NETWORK, path: "/v2.0/quotas", usage: "/details", defaults: "/default" },
};

/** The options of `openstack quota set` that aren't named as their quotas. */
const OPTIONS: Readonly<Record<string, string>> = {
  floatingip: "floating-ips",
  metadata_items: "properties",
  network: "networks",
  port: "ports",
  router: "routers",
  security_group: "secgroups",
  security_group_rule: "secgroup-rules",
  subnet: "subnets",
};

type Usage = Partial<Record<string, { limit: number; in_use?: number; used?: number }>>;

export async function checkQuota(
  admin: OpenStack,
  plan: Project,
  found: ApiProject | undefined,
  kind: keyof typeof APIS,
  needs: Record<string, number>,
): Promise<void> {
  const api = APIS[kind];
  const get = <T>(id: string, what: string): Promise<T> =>
    admin.get(api.type, `${api.path}/${id}${what}`, kind === "network" ? "quota" : "quota_set");
  const takesPlan = !found || found.tags.includes(UNFINISHED);
  const defaults = await get<Record<string, number>>(admin.projectId, api.defaults);
  const usage = takesPlan ? {} : await get<Usage>(found.id, api.usage);
  for (const [key, needed] of Object.entries(needs)) {
    const limit = usage[key]?.limit ?? plan.quotas?.[kind][key] ?? defaults[key] ?? -1;
    const used = usage[key]?.in_use ?? usage[key]?.used ?? 0;
    const fix = takesPlan
      ? `set quotas.${kind}.${key} in the plan`
      : `openstack quota set --${OPTIONS[key] ?? key.replaceAll("_", "-")} ${used + needed} ${found.id}`;
    if (limit >= 0 && needed > 0 && used + needed > limit)
      refuse(
        plan.name,
        `the import needs ${needed} of its quota ${key}, and ${Math.max(0, limit - used)} are free`,
        fix,
      );
  }
}

/** What the project doesn't have yet. @param id Of the project, if it exists. */
export async function networkNeeds(
  admin: OpenStack,
  plan: Project,
  id: string | undefined,
  ports: readonly PlannedPort[],
): Promise<Record<string, number>> {
  const there = async (
    kind: "floatingips" | "networks" | "ports" | "routers" | "security-groups",
    key: string,
  ): Promise<unknown[]> =>
    (id ? await neutron(admin, kind, { project_id: id }) : []).map(
      (each) => (each as Record<string, unknown>)[key],
    );
  const missing = <T extends { name: string }>(all: readonly T[], names: unknown[]): T[] =>
    all.filter(({ name }) => !names.includes(name));
  const networks = missing(plan.networks, await there("networks", "name"));
  const groups = missing(plan.securityGroups, await there("security-groups", "name"));
  const marks = await there("ports", "description");
  const addresses = await there("floatingips", "floating_ip_address");
  return {
    network: networks.length,
    subnet: networks.flatMap(({ subnets }) => subnets).length,
    router: missing(plan.routers, await there("routers", "name")).length,
    security_group: groups.length,
    security_group_rule: groups.flatMap(({ rules }) => rules).length,
    port: ports.filter((port) => !marks.includes(marked(port.id))).length,
    floatingip: floatingIpsOf(plan, ports).filter(({ address }) => !addresses.includes(address))
      .length,
  };
}
