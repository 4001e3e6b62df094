import type { Cloud } from "../config";
import { once } from "../util/once";
import { findSecret, OTHER, secretsOf } from "../config/secret-names";
import { digest } from "../util/render";
import { computeAddresses } from "../config/hosts";

/** What decides a secret's value, besides the seed. Pure, and without a secret. */

export type Versioned = Pick<
  Cloud,
  "catalogue" | "hosts" | "secretVersions" | "security" | "stack" | "vips"
>;

export const withoutOther = (name: string): string =>
  name.startsWith(OTHER) ? name.slice(OTHER.length) : name;

/** The name that its value is derived from. */
export function originOf({ catalogue }: Pick<Cloud, "catalogue">, secret: string): string {
  const name = withoutOther(secret);
  return secretsOf(catalogue)[name]?.formOf ?? name;
}

/** The name of a secret's value from the other seed. None unless the seed is being changed. */
export function others({ security }: Pick<Cloud, "security">, name: string): string[] {
  return security.rotation ? [OTHER + name] : [];
}

/** The number of the seed that it comes from. */
export function generationOf(
  { catalogue, security: { generation, rotation } }: Pick<Cloud, "catalogue" | "security">,
  name: string,
): number {
  if (!rotation) return generation;
  const hasMoved = rotation === "used" || secretsOf(catalogue)[withoutOther(name)]?.early === true;
  return generation + Number(hasMoved !== name.startsWith(OTHER));
}

const byName = once((hosts: Cloud["hosts"]) => new Map(hosts.map((host) => [host.name, host])));

/** What a certificate says. Undefined for a CA's, and for other secrets. */
export function claimsOf(
  { catalogue, hosts, vips }: Versioned,
  secret: string,
): { kind: string; names: string[] } | undefined {
  if (secretsOf(catalogue)[secret]?.signedBy) return { kind: "service", names: [secret] };
  if (secret === "tls-scraper") return { kind: "scraper", names: ["scraper"] };
  const [, kind, name] = /^tls-(controller|host)-(.*)/.exec(secret) ?? [];
  if (kind === undefined) return undefined;
  const host = byName(hosts).get(name!)!;
  const migrates = kind === "host" && host.roles.includes("compute");
  const addresses = migrates ? computeAddresses(host) : [host.addresses.management];
  return {
    kind,
    names: [name!, ...addresses, ...(kind === "controller" ? [vips.internal] : [])],
  };
}

/** The most of `secretVersions`. */
export const PER_SEED = 1_000_000;

/** Among those of one seed. */
export function versionInSeed(cloud: Versioned, secret: string): number {
  const name = originOf(cloud, secret).replace(/^ssh-known-/, "ssh-host-");
  const claims = claimsOf(cloud, name);
  const owner = /^(?:ssh-host|tls-controller|tls-host)-(.*)/.exec(name)?.[1];
  const { keys = 1 } = byName(cloud.hosts).get(owner ?? "") ?? {};
  if (claims) {
    const more = keys > 1 ? [keys] : [];
    const hash = digest(JSON.stringify([claims, cloud.security.certificatesUntil, ...more]));
    return 1 + (parseInt(hash.slice(0, 12), 16) % PER_SEED);
  }
  const version = cloud.secretVersions[name];
  if (keys > 1) return (version ?? 1) + keys - 1;
  // A rotation's key has its number in its name.
  return version === undefined || findSecret(cloud.catalogue, name, new Set())?.per === "rotation"
    ? 1
    : version;
}

/** What plans and hosts know a value by. */
export function versionOf(cloud: Versioned, name: string): number {
  return (generationOf(cloud, name) - 1) * PER_SEED + versionInSeed(cloud, name);
}

export function certificatesEnd({ security }: Pick<Cloud, "security">): Date {
  const [year, month] = security.certificatesUntil.split("-").map(Number);
  return new Date(Date.UTC(year!, month) - 1000);
}
