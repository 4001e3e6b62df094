import { isOfTeam, nameOf, type ResourceState, type State, TEAM } from "./state";

/** Teams as the guards compare them: those of the program, and those of the state. */

export interface PlannedTeam {
  /** Of the component. It identifies the team. */
  readonly name: string;
  readonly project: string;
  /** Undefined without a network. */
  readonly cidr: string | undefined;
  readonly hasCredential: boolean;
  readonly accounts: readonly {
    readonly key: string;
    readonly name: string;
    readonly existing: boolean;
  }[];
}

export interface DeployedTeam {
  readonly name: string;
  readonly project: { readonly id: string; readonly name: string };
  readonly subnet: { readonly cidr: string; readonly networkId: string } | undefined;
  readonly routerId: string | undefined;
}

const PROJECT = "openstack:identity/project:Project";
const ROUTER = "openstack:networking/router:Router";
const SUBNET = "openstack:networking/subnet:Subnet";

const KINDS: Readonly<Record<string, Kind>> = {
  "openstack:identity/user:User": "users",
  "openstack:identity/groupV3:GroupV3": "groups",
};

export type Kind = "users" | "groups";
export const DEFAULT_DOMAIN = "Default";

interface Account {
  readonly name: string;
  readonly domain: string;
}

/** Of a user's or group's resource. It lacks the team's name, so that an account can move to another team. Keystone ignores capitals. */
export const accountName = ({ domain, name }: Account): string =>
  (domain === DEFAULT_DOMAIN ? name : `${name}@${domain}`).toLowerCase();

export const accountKey = (kind: Kind, account: Account): string =>
  `${kind}/${accountName(account)}`;

/** The keys of those that teams have created. */
export function deployedAccounts({ resources }: Pick<State, "resources">): string[] {
  return resources
    .filter((each) => each.type in KINDS && isOfTeam(each))
    .map(({ type, urn }) => `${KINDS[type]!}/${nameOf(urn)}`);
}

/** Those that have a project. */
export function deployedTeams({ resources }: Pick<State, "resources">): DeployedTeam[] {
  return resources
    .filter(({ type }) => type === TEAM)
    .flatMap(({ urn }) => {
      const part = (wanted: string): ResourceState | undefined =>
        resources.find(({ parent, type }) => parent === urn && type === wanted);
      const [project, subnet] = [part(PROJECT), part(SUBNET)?.inputs];
      if (!project?.id) return [];
      return {
        name: nameOf(urn),
        project: { id: project.id, name: String(project.inputs?.name) },
        subnet: subnet && { cidr: String(subnet.cidr), networkId: String(subnet.networkId) },
        routerId: part(ROUTER)?.id,
      };
    });
}
