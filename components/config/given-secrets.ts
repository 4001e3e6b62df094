import type { Cloud } from "./cloud";
import { hyphenated } from "./primitives";
import { backupSecrets } from "./volume-backups";

/** Secrets that other systems know already. */

export function backendSecret(backend: string, option: string): string {
  return `volume-${backend}-${hyphenated(option)}`;
}

export const acmeSecret = (variable: string): string => `acme-dns-${hyphenated(variable)}`;

export type Receiver = Cloud["monitoring"]["receivers"][number];

/** Undefined if the stack file says all. */
export function receiverSecret({ name, type, url, user }: Receiver): string | undefined {
  return (type === "email" ? user : type === "pagerduty" || !url) ? `alert-${name}` : undefined;
}

export const CEPH_KEYS: readonly string[] = [
  "ceph-cinder",
  "ceph-cinder-backup",
  "ceph-glance",
  "ceph-nova",
];

interface Users extends Partial<
  Pick<
    Cloud,
    | "backup"
    | "ldap"
    | "monitoring"
    | "openid"
    | "secondSite"
    | "serverBackups"
    | "services"
    | "volumeBackends"
    | "volumeBackups"
  >
> {
  readonly catalogue: Cloud["catalogue"];
  readonly ceph?: Pick<Cloud["ceph"], "external">;
  readonly tls?:
    { readonly acme?: { readonly variables: readonly string[] } | undefined } | undefined;
}

/** Those that a cloud needs, besides the passwords of BMCs. */
export function givenSecrets(users: Users): string[] {
  const { backup, catalogue, ceph, ldap, monitoring, openid, tls, volumeBackends = [] } = users;
  return [
    ...(tls?.acme?.variables ?? []).map(acmeSecret),
    ...(ceph?.external ? ["ceph-cinder", "ceph-glance"] : []),
    ...(ceph?.external?.users.nova ? ["ceph-nova"] : []),
    ...backupSecrets(users),
    ...(backup?.accessKey ? ["backup-bucket"] : []),
    ...(users.serverBackups?.accessKey ? ["server-backup-bucket"] : []),
    ...(users.secondSite ? ["second-site"] : []),
    ...(monitoring?.receivers ?? []).flatMap((each) => receiverSecret(each) ?? []),
    ...(ldap?.bindDn ? ["ldap-bind"] : []),
    ...(openid ? ["openid-client"] : []),
    ...volumeBackends.flatMap(({ name, secrets }) =>
      secrets.map((option) => backendSecret(name, option)),
    ),
    ...Object.values(catalogue.options).flatMap(({ module, secrets = {} }) =>
      module ? Object.keys(secrets).filter((name) => secrets[name]!.given) : [],
    ),
  ];
}

/** What is wrong with a value, and the fix. */
export function flawOf(name: string, value: string): [what: string, fix: string] | undefined {
  if (CEPH_KEYS.includes(name) && !/^A[A-Za-z0-9+/]{37,}={0,2}$/.test(value))
    return ["the value is not a key of Ceph", "set what `ceph auth print-key client.USER` prints"];
  // Anybody who records a connection can try values without asking.
  if (name === "second-site" && (value.length < 32 || new Set(value).size < 12))
    return ["the value can be guessed", "set what `openssl rand -base64 32` prints"];
  return /^[^\p{Cc}]+$/u.test(value)
    ? undefined
    : ["the value is empty, or has a line break", "set it again, on one line"];
}
