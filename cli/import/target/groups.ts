import type { Json, OpenStack } from "../../../components/access/openstack";
import { MARK, NETWORK, neutron, type Neutron } from "../api";
import type { Project, Rule } from "../plan";
import { refuse, type Tenant } from "./target";

/** Security groups get exactly the planned rules, once. A tag says so, and users may change them afterwards. */

type Group = Neutron["security-groups"];

const bodyOf = (rule: Rule, groups: readonly Group[]): Json => ({
  direction: rule.direction,
  ethertype: rule.ethertype,
  protocol: rule.protocol ?? null,
  port_range_min: rule.min ?? null,
  port_range_max: rule.max ?? null,
  remote_ip_prefix: rule.remote ?? null,
  remote_group_id: rule.remoteGroup
    ? (groups.find(({ name }) => name === rule.remoteGroup)?.id ?? "")
    : null,
});

function difference(
  group: Group,
  rules: readonly Rule[],
  groups: readonly Group[],
): { missing: Rule[]; surplus: string[] } {
  const isSame = (rule: Rule, found: Json): boolean =>
    !found.remote_address_group_id &&
    Object.entries(bodyOf(rule, groups)).every(([key, value]) => found[key] === value);
  const there = group.security_group_rules;
  return {
    missing: rules.filter((rule) => !there.some((found) => isSame(rule, found))),
    surplus: there
      .filter((found) => !rules.some((rule) => isSame(rule, found)))
      .map(({ id }) => id),
  };
}

/** @param id Of the project, if it exists. */
export async function checkGroups(
  admin: OpenStack,
  plan: Project,
  id: string | undefined,
  used: readonly string[],
): Promise<void> {
  const groups = id ? await neutron(admin, "security-groups", { project_id: id }) : [];
  const ports = id ? await neutron(admin, "ports", { project_id: id }) : [];
  const remote = plan.securityGroups.flatMap(({ rules }) =>
    rules.flatMap(({ remoteGroup }) => remoteGroup ?? []),
  );
  for (const name of new Set([
    ...used,
    ...remote,
    ...plan.securityGroups.map((each) => each.name),
  ])) {
    const [group, twin] = groups.filter((each) => each.name === name);
    const planned = plan.securityGroups.find((each) => each.name === name);
    if (twin) refuse(plan.name, `expected one security group ${name}, got several`, "rename one");
    if (!group && !planned && name !== "default")
      refuse(
        plan.name,
        `there is no security group ${name}`,
        "add it to securityGroups in the plan",
      );
    if (!group || !planned || group.tags.includes(MARK)) continue;
    const { missing, surplus } = difference(group, planned.rules, groups);
    if (
      missing.length + surplus.length > 0 &&
      ports.some(({ security_groups }) => security_groups.includes(group.id))
    )
      refuse(
        plan.name,
        `its security group ${name} is in use, and has other rules than the plan`,
        "rename it in the plan",
      );
  }
}

/** @returns the ids of all groups of the project, by name. */
export async function ensureGroups(
  admin: OpenStack,
  { id: project_id, plan }: Tenant,
): Promise<Map<string, string>> {
  // With this request, Neutron creates the group default.
  const groups = await neutron(admin, "security-groups", { project_id });
  for (const { description = "", name, stateful } of plan.securityGroups.filter((each) =>
    groups.every((group) => group.name !== each.name),
  ))
    groups.push(
      await admin.post(NETWORK, "/v2.0/security-groups", "security_group", {
        security_group: { project_id, name, description, stateful },
      }),
    );
  for (const { name, rules, stateful } of plan.securityGroups) {
    const group = groups.find((each) => each.name === name)!;
    if (group.tags.includes(MARK)) continue;
    const path = `/v2.0/security-groups/${group.id}`;
    if (group.stateful !== stateful)
      await admin.ask("PUT", NETWORK, path, { security_group: { stateful } });
    const { missing, surplus } = difference(group, rules, groups);
    for (const id of surplus) await admin.remove(NETWORK, `/v2.0/security-group-rules/${id}`);
    for (const rule of missing)
      await admin.ask("POST", NETWORK, "/v2.0/security-group-rules", {
        security_group_rule: {
          project_id,
          security_group_id: group.id,
          description: rule.description ?? "",
          ...bodyOf(rule, groups),
        },
      });
    await admin.ask("PUT", NETWORK, `${path}/tags/${MARK}`);
  }
  return new Map(groups.map(({ id, name }) => [name, id]));
}
