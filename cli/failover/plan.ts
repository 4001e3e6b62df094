import type { Json, OpenStack } from "../../components/access/openstack";
import { planOf } from "../backups/plan";
import type { Catalogue, Choice } from "../backups/stored";
import { MARK, neutron } from "../import/api";
import type { Draft, FloatingIp, Plan, Project } from "../import/plan";
import { isIn } from "../import/target/addresses";
import { findProject } from "../import/target/target";
import type { PinnedCopy } from "./copies";

/** The plan of an import that starts the copies of one project. They are described as backups are. */

export const serverIdOf = ({ source }: PinnedCopy): string => source.records.server!.id;

async function draftOf(
  admin: OpenStack,
  copies: readonly PinnedCopy[],
  project: string,
  change = (networking: Catalogue["networking"]) => networking,
): Promise<Draft<Plan>> {
  const sources = copies.toSorted((a, b) => a.time - b.time).map(({ source }) => source);
  const kinds = Object.keys(sources[0]!.networking);
  const newest = (kind: string): Json[] => [
    ...new Map(sources.flatMap((each) => each.networking[kind]!).map((it) => [it.id, it])).values(),
  ];
  const entryOf = ({ source }: PinnedCopy) => ({
    ...source,
    disks: Object.values(source.disks).map((disk) => ({ ...disk, encrypted: disk.key !== null })),
  });
  const catalogue: Catalogue = {
    items: Object.fromEntries(copies.map((copy) => [serverIdOf(copy), entryOf(copy)])),
    networking: change(Object.fromEntries(kinds.map((kind) => [kind, newest(kind)]))),
    projects: Object.fromEntries(sources.flatMap(({ projects }) => Object.entries(projects))),
  };
  const choices = copies.map((copy): Choice => ({
    ...{ backup: copy.set, disks: entryOf(copy).disks, id: serverIdOf(copy), isPart: false },
    ...{ kind: "server", name: copy.name, project, projectId: copy.source.project },
    ...{ state: copy.source.state, time: copy.time },
  }));
  const catalogues = new Map(copies.map(({ set }) => [set, catalogue]));
  return planOf(admin, { beside: false, catalogues, choices, isWhole: true });
}

/** What stands for an external network of the other site: the one with its name, or the only one. */
export async function externalNetworks(admin: OpenStack) {
  const all = (await neutron(admin, "networks")).filter((each) => each["router:external"]);
  return (name: string) =>
    all.find((each) => each.name === name) ?? (all.length === 1 ? all[0] : undefined);
}

/** A project that exists has a group `default` already, with other rules. */
const withOwnDefault = (all: Catalogue["networking"]): Catalogue["networking"] => ({
  ...all,
  "security-groups": all["security-groups"]!.map((each) =>
    each.name === "default" ? { ...each, name: "default-of-first-site" } : each,
  ),
});

/** As the servers of a failover that has created the project do. */
async function usesDefaultGroup(admin: OpenStack, project_id: string): Promise<boolean> {
  const [group] = await neutron(admin, "security-groups", { name: "default", project_id });
  const ports = await neutron(admin, "ports", { project_id });
  return ports.some(
    ({ description, security_groups: groups }) =>
      description.startsWith(MARK) && groups.some((id) => id === group?.id),
  );
}

/** A floating IP that this cloud can't give is left out. The server gets another one after its start. */
export async function failoverPlan(
  admin: OpenStack,
  copies: readonly PinnedCopy[],
): Promise<Draft<Plan>> {
  const { project: name, source } = copies[0]!;
  const owner = await findProject(admin, { domain: source.projects[source.project]!.domain, name });
  const hasOwn = owner !== undefined && !(await usesDefaultGroup(admin, owner.id));
  const plan = await draftOf(admin, copies, name, hasOwn ? withOwnDefault : undefined);
  const [project] = plan.projects as [Draft<Project>];
  const [external, subnets] = [await externalNetworks(admin), await neutron(admin, "subnets")];
  const [ports, floating] = [await neutron(admin, "ports"), await neutron(admin, "floatingips")];
  const here = (name: string): string => external(name)?.name ?? name;
  const isPossible = ({ address, network }: Draft<FloatingIp>): boolean => {
    const id = external(network!)?.id;
    const isOwn = floating.some(
      (each) =>
        each.floating_ip_address === address && each.project_id === owner?.id && !each.port_id,
    );
    const isTaken = ports.some(
      (each) => each.network_id === id && each.fixed_ips.some((ip) => ip.ip_address === address),
    );
    const fits = subnets.some((each) => each.network_id === id && isIn(each.cidr, address!));
    return fits && (isOwn || !isTaken);
  };
  const servers = project.servers!.map((server) => ({
    ...server,
    running: copies.find((copy) => server.id!.endsWith(serverIdOf(copy)))!.source.runs,
    ports: server.ports!.map((port) => ({
      ...port,
      floatingIps: port.floatingIps
        ?.filter(isPossible)
        .map((each) => ({ ...each, network: here(each.network!) })),
    })),
  }));
  const routers = project.routers?.map((each) => ({
    ...each,
    gateway: each.gateway && here(each.gateway),
  }));
  return { ...plan, projects: [{ ...project, floatingIps: [], routers, servers }] };
}

export const TEST_MARK = "For ./cloud failover --test, which deletes all that is in it";
export const testProject = (name: string): string => `${name.slice(0, 50)}-failover-test`;

/** In a project of its own, where each network is private, and no router leads outside. */
export async function testPlan(
  admin: OpenStack,
  copies: readonly PinnedCopy[],
): Promise<Draft<Plan>> {
  const { project: owner } = copies[0]!.source;
  const ports = copies.flatMap(({ source }) => source.records.ports as Json[]);
  const isKept = (id: unknown, project: unknown): boolean =>
    project === owner || ports.some(({ network_id }) => network_id === id);
  const isolate = (all: Catalogue["networking"]): Catalogue["networking"] => ({
    ...all,
    floatingips: [],
    networks: all
      .networks!.filter(({ id, project_id }) => isKept(id, project_id))
      .map((each) => ({
        ...each,
        ...{ project_id: owner, "provider:network_type": "geneve", "router:external": false },
        ...{ mtu: undefined, shared: false },
      })),
    "rbac-policies": [],
    routers: all.routers!.map((each) => ({ ...each, external_gateway_info: null, routes: [] })),
    subnets: all
      .subnets!.filter(({ network_id, project_id }) => isKept(network_id, project_id))
      .map((each) => ({ ...each, project_id: owner })),
  });
  const plan = await draftOf(admin, copies, testProject(copies[0]!.project), (all) =>
    isolate(withOwnDefault(all)),
  );
  const [project] = plan.projects as [Draft<Project>];
  const unlimited = (limits: object = {}): Record<string, number> =>
    Object.fromEntries(Object.keys(limits).map((name) => [name, -1]));
  const { compute, network, volume } = project.quotas ?? {};
  return {
    ...plan,
    projects: [
      {
        ...project,
        description: TEST_MARK,
        quotas: {
          compute: unlimited(compute),
          network: unlimited(network),
          volume: unlimited(volume),
        },
        servers: project.servers!.map((server) => ({ ...server, running: true })),
      },
    ],
  };
}
