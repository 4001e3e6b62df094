import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { OpenStackCloud } from "../cloud";
import { forOperator } from "../core/runtime";
import { nameOf, TEAM } from "../core/state";
import { accountKey, type PlannedTeam } from "../core/teams";
import { Roster } from "../engine/roster";
import type { Settings, TeamArgs } from "./arguments";
import { checked } from "./check";
import { cloudsYaml, credential, type TeamCredential } from "./credential";
import { members } from "./members";
import { network, type TeamNetwork } from "./network";
import { quotas } from "./quotas";

/**
 * A project with its users, groups, quotas, network and a credential for CI (docs/teams.md).
 *
 * `up` refuses to delete it while it has servers or volumes.
 */
export class Team extends pulumi.ComponentResource {
  readonly projectId: pulumi.Output<string>;
  readonly projectName: pulumi.Output<string>;
  /** Undefined with `network: false`. */
  readonly network: pulumi.Output<TeamNetwork | undefined>;
  /** Secret: the first passwords of the users that the team creates, by name. */
  readonly passwords: pulumi.Output<Readonly<Record<string, string | undefined>>>;
  /** Secret: an application credential with the role `member`. Undefined with `credential: false`. */
  readonly credential: pulumi.Output<TeamCredential | undefined>;
  /** Secret: the same as a file for clients. Its cloud has the project's name. */
  readonly cloudsYaml: pulumi.Output<string | undefined>;
  /** The file `authority.pem` that `cloudsYaml` names, if the public APIs have a private CA. */
  readonly authority: pulumi.Output<string | undefined>;

  /** @param name Identifies the team, and has to stay. To rename its project, set `project`. */
  constructor(
    name: string,
    args: TeamArgs,
    opts: Pick<pulumi.ComponentResourceOptions, "parent" | "protect"> = {},
  ) {
    const { roster, team } = enrol(name, args);
    // The guard knows a team by its name, so another parent must not make it another team.
    const aliases = roster.state.resources
      .filter(({ type, urn }) => type === TEAM && nameOf(urn) === name)
      .map(({ urn }) => urn);
    const { provider } = roster;
    super(TEAM, name, {}, pulumi.mergeOptions(opts, { aliases, dependsOn: provider }));

    const { cloud } = args;
    const options = { ...roster.deployed.registration.lifetime, parent: this, provider };
    const project = new openstack.identity.Project(
      name,
      { name: team.project, description: team.description ?? `Team ${name}`, tags: tagsOf(team) },
      options,
    );
    const scope = { team, roster, options, projectId: project.id };
    quotas(scope);
    this.projectId = project.id;
    this.projectName = project.name;
    this.network = team.network
      ? network(scope, team.network.cidr, cloud.externalNetworkId)
      : pulumi.output(undefined);
    this.passwords = pulumi.secret(members(scope));
    this.credential = team.credential
      ? credential(scope, team.credential.version)
      : pulumi.output(undefined);
    this.cloudsYaml = this.credential.apply(
      (made) => made && cloudsYaml(team.project, cloud.outputs, made),
    );
    this.authority = pulumi.output(cloud.outputs.authority);
    this.registerOutputs({ projectId: this.projectId });
  }
}

/** The provider can't set a project's properties. */
function tagsOf({ backupPolicy, priority }: Settings): string[] {
  return [
    ...(backupPolicy === undefined ? [] : [`backup_policy=${backupPolicy}`]),
    ...(priority === undefined ? [] : [`ha_priority=${priority}`]),
  ];
}

function planned(team: Settings): PlannedTeam {
  return {
    name: team.name,
    project: team.project,
    cidr: team.network?.cidr,
    hasCredential: team.credential !== undefined,
    accounts: (["users", "groups"] as const).flatMap((kind) =>
      team[kind].map((each) => ({
        key: accountKey(kind, each),
        name: each.name,
        existing: each.existing,
      })),
    ),
  };
}

/** Checks the arguments, and shows the team to the guards. */
function enrol(name: string, args: TeamArgs | undefined): { roster: Roster; team: Settings } {
  const roster = Roster.current();
  try {
    if (!roster || !(args?.cloud instanceof OpenStackCloud))
      throw new Error(
        `Team "${name}": cloud: expected the stack's OpenStackCloud. Fix: declare it first, and write new Team("${name}", { cloud })`,
      );
    const team = checked(name, args, roster);
    roster.teams.push(planned(team));
    return { roster, team };
  } catch (cause) {
    const error = forOperator(cause) as Error;
    roster?.stop(error);
    throw error;
  }
}
