import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { OpenStack } from "../access/openstack";
import { forOperator } from "../core/runtime";
import { isOfTeam, nameOf } from "../core/state";
import { accountKey, accountName, DEFAULT_DOMAIN, type Kind } from "../core/teams";
import type { Member } from "./arguments";
import { accountId, domainId } from "./look-up";
import type { Scope } from "./scope";

/** Creates users and groups, and gives them their roles. @returns The first passwords of the new users, by name. */
export function members(scope: Scope): Record<string, pulumi.Output<string | undefined>> {
  const passwords = new Map<string, pulumi.Output<string | undefined>>();
  for (const member of scope.team.users) {
    const user = member.existing ? undefined : newUser(scope, member);
    if (user) passwords.set(member.name, user.password);
    assign(scope, "users", member, user?.id);
  }
  for (const member of scope.team.groups)
    assign(scope, "groups", member, member.existing ? undefined : newGroup(scope, member).id);
  return Object.fromEntries(passwords);
}

function newUser({ options, roster }: Scope, member: Member): openstack.identity.User {
  return new openstack.identity.User(
    accountName(member),
    { name: member.name, password: roster.context.secrets.ofUser(member.name) },
    // A new seed must not reset the password that the user has chosen.
    { ...options, ignoreChanges: ["password"] },
  );
}

function newGroup(scope: Scope, member: Member): openstack.identity.GroupV3 {
  const { domain, name } = member;
  const resource = accountName(member);
  const inDomain = domain !== DEFAULT_DOMAIN && {
    domainId: lookedUp(scope, resource, "domainId", (api) => domainId(api, domain)),
  };
  return new openstack.identity.GroupV3(resource, { name, ...inDomain }, scope.options);
}

function assign(scope: Scope, kind: Kind, member: Member, created?: pulumi.Output<string>): void {
  const { options, projectId, roster, team } = scope;
  const key = accountKey(kind, member);
  if (created) roster.accounts.set(key, { team: team.name, id: created });
  const name = [team.name, key, member.role].join("/");
  const input = kind === "users" ? "userId" : "groupId";
  const id =
    created ??
    // A team further down in the program may create it.
    pulumi
      .output(roster.complete.then(() => key))
      .apply(
        () =>
          roster.accounts.get(key)?.id ??
          lookedUp(scope, name, input, (api) => accountId(api, kind, member)),
      );
  roster.deployed.registration.assign(name, member.role, { projectId, [input]: id }, options);
}

/** An input that `up` asks Keystone for, once the cloud works. A preview connects to no host, and takes it from the state. */
function lookedUp(
  { projectId, roster: { login, state }, team }: Scope,
  resource: string,
  input: string,
  ask: (api: OpenStack) => Promise<string>,
): pulumi.Output<string> {
  return projectId.apply(async () => {
    if (pulumi.runtime.isDryRun()) {
      const former = state.resources
        .filter((each) => isOfTeam(each) && nameOf(each.urn) === resource)
        .map(({ inputs }) => inputs?.[input])
        .find(Boolean);
      return (former ?? pulumi.unknown) as string;
    }
    if (!login) return `${input} of ${resource}`;
    try {
      return await ask(await login());
    } catch (error) {
      throw forOperator(new Error(`team ${team.name}: ${(error as Error).message}`));
    }
  });
}
