import { type Named, neutron, type Neutron, type Reader } from "../../api";
import type { Draft, Project } from "../../plan";

/** The networks of the whole cloud, and who may use them. A network's own `shared` says only whether the caller may. */

type Network = Neutron["networks"];
type Other = Project["networks"][number]["sharedWith"][number];

/** A plan refers to things by name, and OpenStack's names needn't differ. */
export function namesOf(things: readonly Named[]): Map<string, string> {
  const isUnique = (name: string): boolean =>
    name !== "" && things.filter((each) => each.name === name).length === 1;
  return new Map(
    things.map(({ id, name }) => [
      id,
      isUnique(name) ? name : `${name.slice(0, 240) || "unnamed"}-${id.slice(0, 8)}`,
    ]),
  );
}

export class Sharing {
  private constructor(
    private readonly networks: readonly Network[],
    private readonly rules: readonly Neutron["rbac-policies"][],
    private readonly projects: ReadonlyMap<string, Other>,
  ) {}

  /** @param projects By id. */
  static async of(api: Reader, projects: ReadonlyMap<string, Other>): Promise<Sharing> {
    const rules = await neutron(api, "rbac-policies", { action: "access_as_shared" });
    return new Sharing(await neutron(api, "networks"), rules, projects);
  }

  /** Ids of projects, or `*` for all. */
  targets(id: string): string[] {
    return this.rules.filter(({ object_id }) => object_id === id).map((rule) => rule.target_tenant);
  }

  /** The new cloud's configuration decides about these. */
  private isPhysical(network: Network): boolean {
    const type = network["provider:network_type"];
    return (
      network["router:external"] ||
      type === "flat" ||
      (type === "vlan" && this.targets(network.id).includes("*"))
    );
  }

  /** Those that move with a project. */
  ownedBy(project: string): Network[] {
    return this.networks.filter((each) => each.project_id === project && !this.isPhysical(each));
  }

  /** The same in the plans of all projects. */
  nameOf(id: string): string {
    const { name, project_id } = this.networks.find((each) => each.id === id)!;
    return namesOf(this.ownedBy(project_id)).get(id) ?? (name || id);
  }

  /** Neutron keeps the rules for a deleted project. */
  usersOf({ id, project_id }: Network): Draft<Project["networks"][number]> {
    const targets = this.targets(id).filter((each) => each !== project_id);
    return {
      shared: targets.includes("*") || undefined,
      sharedWith: targets.flatMap((each) => this.projects.get(each) ?? []),
    };
  }

  /** Other projects' networks that have a rule for this one. */
  sharedWith(project: string): Draft<Project["sharedNetworks"]> {
    return this.networks.flatMap(({ id, project_id }) => {
      const owner = this.projects.get(project_id);
      return owner && project_id !== project && this.targets(id).includes(project)
        ? [{ network: this.nameOf(id), ...owner }]
        : [];
    });
  }
}
