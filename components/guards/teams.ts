import { type OpenStack, ownerOf, type Thing } from "../access/openstack";
import type { State } from "../core/state";
import {
  deployedAccounts,
  type DeployedTeam,
  deployedTeams,
  type PlannedTeam,
} from "../core/teams";
import { plural, printable, some } from "../util/text";

/** Keeps `up` from deleting a team's project or network while it is in use. A team that left the program can't do that itself. */

type Resources = Pick<State, "resources">;

interface Loss {
  readonly team: DeployedTeam;
  readonly of: "project" | "network";
  /** Only the network's addresses change. */
  readonly keepsRouter?: boolean;
}

type Port = Thing & Record<"device_id" | "device_owner" | "network_id", string>;

function losses(state: Resources, planned: readonly PlannedTeam[]): Loss[] {
  return deployedTeams(state).flatMap((team): Loss[] => {
    const next = planned.find(({ name }) => name === team.name);
    if (!next) return [{ team, of: "project" }];
    if (!team.subnet || team.subnet.cidr === next.cidr) return [];
    return [{ team, of: "network", keepsRouter: next.cidr !== undefined }];
  });
}

/** For a preview, which doesn't ask the APIs. */
export function lossWarnings(state: Resources, planned: readonly PlannedTeam[]): string[] {
  return losses(state, planned).map(
    ({ of, team }) => `team ${team.name}: up deletes its ${of}, or refuses if it is still in use`,
  );
}

/** What follows from the program and the state alone. */
export function teamRefusals(state: Resources, planned: readonly PlannedTeam[]): string[] {
  return [...takenProjects(state, planned), ...abandonedAccounts(state, planned)];
}

function abandonedAccounts(state: Resources, planned: readonly PlannedTeam[]): string[] {
  const kept = planned.flatMap(({ accounts }) => accounts.filter(({ existing }) => !existing));
  const deleted = deployedAccounts(state).filter((key) => !kept.some((each) => each.key === key));
  return planned.flatMap(({ accounts, name: team }) =>
    accounts
      .filter(({ key }) => deleted.includes(key))
      .map(
        ({ name }) =>
          `team ${team}: up would delete ${name}, because no team creates it any longer. Fix: remove \`existing\` from it in this team`,
      ),
  );
}

/** Pulumi creates before it deletes, and Keystone allows a project's name once. */
function takenProjects(state: Resources, planned: readonly PlannedTeam[]): string[] {
  const deployed = deployedTeams(state);
  return planned.flatMap(({ name, project }) => {
    const owner = deployed.find(
      (each) => each.name !== name && each.project.name.toLowerCase() === project.toLowerCase(),
    );
    return owner
      ? `team ${name}: the project ${project} belongs to team ${owner.name}. Fix: keep "${owner.name}" as the first argument of its Team, or free the project's name with an earlier up`
      : [];
  });
}

/** The provider prefers these to its own login, and would create the credential for another user or project. */
const OTHER_LOGIN =
  /^OS_(?:CLOUD|(?:AUTH_)?TOKEN|(?:USER|PROJECT|TENANT)_ID|APPLICATION_CREDENTIAL_\w+)$/;

export function variableRefusals(
  planned: readonly PlannedTeam[],
  env: NodeJS.ProcessEnv,
): string[] {
  const team = planned.find(({ hasCredential }) => hasCredential);
  const set = Object.keys(env).filter((name) => OTHER_LOGIN.test(name) && env[name]);
  if (!team || set.length === 0) return [];
  return [
    `team ${team.name}: with ${set.join(", ")} in the environment, its credential could get another user's rights. Fix: unset ${set.join(" ")}`,
  ];
}

/** Logs in only if something is deleted. Without an answer, it refuses. */
export async function inUseRefusals(
  state: Resources,
  planned: readonly PlannedTeam[],
  login: () => Promise<OpenStack>,
): Promise<string[]> {
  let api: Promise<OpenStack> | undefined;
  const asked = losses(state, planned).map(async (loss) => {
    const undo =
      loss.of === "project"
        ? `put new Team("${loss.team.name}", …) back`
        : `keep network.cidr at ${loss.team.subnet!.cidr}`;
    const subject = `team ${loss.team.name}: up would delete its ${loss.of}`;
    try {
      const left = await inUse(await (api ??= login()), loss);
      if (left.length === 0) return [];
      const rename = loss.of === "project" ? ". To rename a team's project, set `project`" : "";
      return `${subject}, which still has ${left.join(" and ")}. Fix: delete these first, or ${undo}${rename}`;
    } catch (error) {
      const reason = (error as Error).message.replace(/\. Fix: .*/, "");
      return `${subject}, and can't check that it is empty: ${reason}. Fix: ${undo} until ./cloud status passes`;
    }
  });
  return (await Promise.all(asked)).flat();
}

async function inUse(api: OpenStack, { keepsRouter, of, team }: Loss): Promise<string[]> {
  const { project, routerId, subnet } = team;
  const owned = async (type: string, key: string): Promise<Thing[]> => {
    if (of === "network" || !api.offers(type)) return [];
    const path = `/${key}/detail?all_tenants=1&project_id=${project.id}`;
    return (await api.get<Thing[]>(type, path, key)).filter((each) => ownerOf(each) === project.id);
  };
  const data = [
    ...listed("server", await owned("compute", "servers")),
    ...listed("volume", await owned("volumev3", "volumes")),
  ];
  if (data.length > 0 || !subnet) return data;
  // Neutron would refuse too, but only after the router and the users are gone.
  const ports = (query: string): Promise<Port[]> =>
    api.get("network", `/v2.0/ports?${query}`, "ports");
  const isLink = (port: Port): boolean => port.device_owner.startsWith("network:router_interface");
  const inside = (await ports(`network_id=${subnet.networkId}`)).filter((port) =>
    isLink(port) ? port.device_id !== routerId : !port.device_owner.startsWith("network:"),
  );
  const routed = routerId && !keepsRouter ? await ports(`device_id=${routerId}`) : [];
  const toOthers = routed.filter((port) => isLink(port) && port.network_id !== subnet.networkId);
  return listed("port", [...inside, ...toOthers]);
}

function listed(kind: string, things: readonly Thing[]): string[] {
  const names = things.map(({ id, name }) => (name?.length ? printable(name) : id));
  return names.length > 0 ? [`${plural(names.length, kind)} (${some(names)})`] : [];
}
