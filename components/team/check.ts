import * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import { type Cloud, ConfigError } from "../config";
import { chooseAmong, formatPath, type Mistake } from "../config/errors";
import { explain } from "../config/explain";
import { hasExternal } from "../config/layout";
import { formatCidr, overlap, parseCidr, reservedFor } from "../config/network";
import { floatingNetwork } from "../config/providers";
import type { JsonSchema } from "../config/schema";
import { hasCompute } from "../core/catalogue";
import { accountKey, DEFAULT_DOMAIN, type Kind } from "../core/teams";
import type { Roster } from "../engine/roster";
import {
  ciUser,
  type Member,
  type Settings,
  type TeamArgs,
  teamName,
  teamSchema,
} from "./arguments";

/** @throws ConfigError that lists the mistakes in a team's arguments. */
export function checked(name: string, args: TeamArgs, roster: Roster): Settings {
  const { cloud } = roster.context;
  const refuse = (mistakes: readonly Mistake[]): void => {
    const placed = mistakes.map((each) => ({ ...each, place: `Team ${JSON.stringify(name)}` }));
    if (placed.length > 0) throw new ConfigError(cloud, placed);
  };
  const given = Object.fromEntries(Object.entries(args).filter(([key]) => key !== "cloud"));
  refuse([...placeMistakes(name, roster), ...pendingValues(given)]);
  const result = teamSchema.safeParse(
    {
      ...given,
      ...(given.network === false && { network: undefined }),
      ...(given.credential === false && { credential: undefined }),
    },
    { reportInput: true },
  );
  if (result.error)
    refuse(explain(result.error.issues, z.toJSONSchema(teamSchema, { io: "input" }) as JsonSchema));
  const parsed = result.data!;
  const outside = (kind: Kind): Member[] =>
    parsed[kind].map((each) => ({
      ...each,
      existing: each.existing || isOutside(cloud, kind, each),
    }));
  const team = {
    ...parsed,
    name,
    project: parsed.project ?? name,
    users: outside("users"),
    groups: outside("groups"),
    network: given.network === false ? undefined : parsed.network,
    credential: given.credential === false ? undefined : parsed.credential,
  };
  refuse([
    ...projectMistakes(team, roster),
    ...memberMistakes(team, "users", roster),
    ...memberMistakes(team, "groups", roster),
    ...ciMistakes(team, roster),
    ...networkMistakes(team, roster),
    ...policyMistakes(team, cloud),
  ]);
  return team;
}

const mistake = (path: string, what: string, fix: string): Mistake[] => [{ path, what, fix }];

/** Keystone can't create these. */
function isOutside({ ldap, openid }: Cloud, kind: Kind, { domain }: Member): boolean {
  return domain === ldap?.domain || (kind === "users" && domain === openid?.name);
}

function placeMistakes(name: string, { context, isOpen, teams }: Roster): Mistake[] {
  if (!isOpen)
    return mistake(
      "",
      "it is declared too late for the guards to see it",
      "declare it outside of `apply`, with no `await` between the cloud and the team",
    );
  if (!teamName.safeParse(name).success)
    return mistake(
      "",
      "this is not a valid name",
      "use up to 61 letters, digits and inner hyphens, underscores or dots",
    );
  if (teams.some((each) => each.name === name))
    return mistake("", "another team has this name", "give each team its own");
  return hasCompute(context.cloud)
    ? []
    : mistake("cloud", "it has no compute hosts", "add one, or remove the team");
}

function pendingValues(value: unknown, path: readonly PropertyKey[] = []): Mistake[] {
  if (pulumi.Output.isInstance(value) || value instanceof Promise)
    return mistake(
      formatPath(path),
      "expected a plain value, got an Output or a Promise",
      "write the value itself",
    );
  if (typeof value !== "object" || value === null) return [];
  if (pulumi.Resource.isInstance(value))
    return mistake(formatPath(path), "expected a plain value, got a resource", "write its name");
  return Object.entries(value).flatMap(([key, each]) =>
    pendingValues(each, [...path, Array.isArray(value) ? Number(key) : key]),
  );
}

function projectMistakes({ project }: Settings, { deployed, teams }: Roster): Mistake[] {
  const wanted = project.toLowerCase();
  const other = teams.find((each) => each.project.toLowerCase() === wanted);
  const isOwn = ["admin", "service", ...(deployed.content ? ["demo"] : [])].includes(wanted);
  if (!other && !isOwn) return [];
  const owner = other ? `team ${other.name}` : "the cloud";
  return mistake("project", `${owner} already has the project ${project}`, "choose another name");
}

function memberMistakes(team: Settings, kind: Kind, { accounts, context }: Roster): Mistake[] {
  const { catalogue, ldap, openid } = context.cloud;
  const domains = [DEFAULT_DOMAIN, ldap?.domain, openid?.name].filter((each) => each !== undefined);
  const keys = team[kind].map((each) => accountKey(kind, each));
  const own = ["admin", ...catalogue.services.map(({ name }) => name)];
  return team[kind].flatMap(({ domain, existing, name }, i) => {
    const path = `${kind}[${i}]`;
    if (!domains.includes(domain))
      return mistake(
        `${path}.domain`,
        `the cloud has no domain ${domain}`,
        chooseAmong(domain, domains),
      );
    if (keys.indexOf(keys[i]!) < i) return mistake(path, `${name} is listed twice`, "list it once");
    if (existing) return [];
    const creator = accounts.get(keys[i]!)?.team;
    if (creator !== undefined)
      return mistake(path, `team ${creator} already creates ${name}`, "add `existing: true` here");
    return kind === "users" && own.includes(name.toLowerCase())
      ? mistake(path, `${name} is reserved for the cloud's accounts`, "choose another name")
      : [];
  });
}

function ciMistakes(team: Settings, { accounts }: Roster): Mistake[] {
  const name = ciUser(team);
  const key = accountKey("users", { domain: DEFAULT_DOMAIN, name });
  const isTaken = accounts.has(key) || team.users.some((each) => accountKey("users", each) === key);
  return team.credential && isTaken
    ? mistake("credential", `it needs the user ${name} for itself`, "give that user another name")
    : [];
}

/** A gateway, the port for metadata, and a few servers. */
const LONGEST_PREFIX = 29;

function networkMistakes(
  { network }: Settings,
  { context: { cloud }, deployed }: Roster,
): Mistake[] {
  if (!network) return [];
  const external = floatingNetwork(cloud) ?? "";
  if (!(external in deployed.networkIds))
    return mistake("network", "the cloud has no external network for a router", "set it to false");
  const { cidr } = network;
  const range = parseCidr(cidr);
  if (!range || range.prefix > LONGEST_PREFIX)
    return mistake(
      "network.cidr",
      `expected an IPv4 network of /${LONGEST_PREFIX} or larger, got ${JSON.stringify(cidr)}`,
      "write one such as 192.168.100.0/24",
    );
  const exact = formatCidr(range);
  if (cidr !== exact)
    return mistake(
      "network.cidr",
      `${cidr} doesn't begin with its first address`,
      `write ${exact}`,
    );
  const reserved = reservedFor(range);
  if (reserved)
    return mistake("network.cidr", `${cidr} is in the ${reserved} range`, "choose another range");
  const outside = hasExternal(cloud)
    ? [cloud.networks.external]
    : cloud.providerNetworks.find(({ name }) => name === external)!.subnets;
  const overlapping = outside.find((each) => {
    const other = parseCidr(each.cidr);
    return other && overlap(other, range);
  });
  return overlapping
    ? mistake(
        "network.cidr",
        `${cidr} overlaps the external network ${overlapping.cidr}`,
        "choose another range",
      )
    : [];
}

function policyMistakes({ backupPolicy }: Settings, { serverBackups }: Cloud): Mistake[] {
  const policies = [...Object.keys(serverBackups?.policies ?? {}), "none"];
  if (backupPolicy === undefined || policies.includes(backupPolicy)) return [];
  return serverBackups
    ? mistake(
        "backupPolicy",
        `there is no policy ${backupPolicy}`,
        chooseAmong(backupPolicy, policies),
      )
    : mistake(
        "backupPolicy",
        "the cloud doesn't back up servers",
        "set the option serverBackups, or leave this out",
      );
}
