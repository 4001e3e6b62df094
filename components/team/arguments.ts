import { z } from "zod";
import type { OpenStackCloud } from "../cloud";
import { integer, label, text } from "../config/primitives";
import { DEFAULT_DOMAIN } from "../core/teams";

/** What a program says of a team. All of it is plain values, so that a preview can check it. */
export interface TeamArgs {
  readonly cloud: OpenStackCloud;
  /** The project's name, which can change. Default: the team's. */
  readonly project?: string;
  readonly description?: string;
  readonly users?: readonly TeamMember[];
  readonly groups?: readonly TeamMember[];
  readonly quotas?: TeamQuotas;
  /** A network with a router to the external one. Default: 192.168.100.0/24. */
  readonly network?: { readonly cidr?: string } | false;
  /** One of `serverBackups.policies`, or `none`. Default: the cloud's default policy. */
  readonly backupPolicy?: string;
  /** -100 to 100. After a host's failure, servers with a higher one start first. Default 0. */
  readonly priority?: number;
  /** An application credential for CI. Raise `version` to replace it. Default: version 1. */
  readonly credential?: { readonly version?: number } | false;
}

/** A user or a group. */
export interface TeamMember {
  readonly name: string;
  /** Default `member`. */
  readonly role?: "member" | "reader";
  /** `Default`, or the domain of the cloud's `ldap` or `openid`. */
  readonly domain?: string;
  /** The team only gives it the role, and doesn't create or delete it. Always so for LDAP, and for users of OpenID. */
  readonly existing?: boolean;
}

/** -1 means no limit. */
export interface TeamQuotas {
  /** Default 20. */
  readonly instances?: number;
  /** Default 40. */
  readonly cores?: number;
  /** Default 51200. */
  readonly ramMiB?: number;
  /** Default 20. */
  readonly volumes?: number;
  /** Default 20. */
  readonly snapshots?: number;
  /** Of volumes and their snapshots. Default 200. */
  readonly gigabytes?: number;
  /** Default 20. */
  readonly floatingips?: number;
  /** Also the limit of subnets. Default 100. */
  readonly networks?: number;
  /** Default 10. */
  readonly routers?: number;
  /** Default 500. */
  readonly ports?: number;
  /** Each adds ten to the limit of rules. Default 100. */
  readonly securityGroups?: number;
}

export const UNLIMITED = -1;

/** Keystone's columns have 64 characters, and the user for CI adds three to a team's name. */
export const teamName = label("name").max(61);

const quota = (fallback: number) => integer(UNLIMITED, 1_000_000_000, fallback);

const networkQuota = (fallback: number) =>
  quota(fallback).refine((limit) => limit !== 0, {
    error: "the provider takes 0 for Neutron's default; use 1 or more, or -1 for no limit",
  });

const member = z
  .strictObject({
    name: text(
      /^(?!.*::)[^\s\p{Cc}](?:\P{Cc}*[^\s\p{Cc}])?$/u,
      "is not a valid name",
      "write it on one line, without :: and without spaces at its ends",
    )
      .max(64)
      .meta({ examples: ["alice"] }),
    role: z.enum(["member", "reader"]).default("member"),
    domain: z.string().default(DEFAULT_DOMAIN),
    existing: z.boolean().default(false),
  })
  .meta({ examples: [{ name: "alice" }] });

/** Without `cloud`, and without the arguments that are `false`. The default quotas are those of the project demo. */
export const teamSchema = z.strictObject({
  project: label("project name").max(64).optional(),
  description: z.string().max(255).optional(),
  users: z.array(member).default([]),
  groups: z.array(member).default([]),
  quotas: z
    .strictObject({
      instances: quota(20),
      cores: quota(40),
      ramMiB: quota(51_200),
      volumes: quota(20),
      snapshots: quota(20),
      gigabytes: quota(200),
      floatingips: networkQuota(20),
      networks: networkQuota(100),
      routers: networkQuota(10),
      ports: networkQuota(500),
      securityGroups: networkQuota(100),
    })
    .prefault({}),
  network: z.strictObject({ cidr: z.string().default("192.168.100.0/24") }).prefault({}),
  backupPolicy: z.string().optional(),
  priority: integer(-100, 100).optional(),
  credential: z.strictObject({ version: integer(1, 1_000_000, 1) }).prefault({}),
});

type Parsed = z.output<typeof teamSchema>;

export type Member = Parsed["users"][number];

/** The arguments, checked and with their defaults. */
export interface Settings extends Omit<Parsed, "credential" | "network" | "project"> {
  readonly name: string;
  readonly project: string;
  readonly network: Parsed["network"] | undefined;
  readonly credential: Parsed["credential"] | undefined;
}

export const ciUser = ({ name }: Pick<Settings, "name">): string => `${name}-ci`;
