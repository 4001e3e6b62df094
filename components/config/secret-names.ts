import { once } from "../util/once";
import type { Catalogue } from "./catalogue";
import type { SecretEntry } from "./service-options";

/**
 * Every secret there is, as data: add one to a service's options.ts and it can be asked for, rotated and overridden.
 * None is stored; all are derived from the stack's seed (see components/secrets/index.ts).
 */

/** Those by which hosts are reached and switched. */
const OF_HOSTS: Readonly<Record<string, SecretEntry>> = {
  bmc: {
    kind: "password",
    meaning: "a BMC that has a password of its own (bmc.ownPassword)",
    per: "host",
    length: 16,
  },
  "libvirt-fence": {
    kind: "ssh",
    meaning: "key that controllers switch off a lost virtual machine with, on its hypervisor",
  },
  "ssh-deployer": {
    kind: "ssh",
    meaning: "key that this program reaches the hosts with",
  },
  "ssh-host": {
    kind: "ssh",
    meaning: "a host's own key, so that the first connection already knows it",
    per: "host",
  },
  "ssh-known": {
    kind: "ssh-public",
    of: "ssh-host",
    meaning: "a host's public key, for other hosts to know it by",
    per: "host",
  },
  "tls-authority": { kind: "certificate", meaning: "one of the stack's CAs", per: "name" },
  "tls-controller": { kind: "certificate", meaning: "a controller's certificate", per: "host" },
  "tls-host": { kind: "certificate", meaning: "a host's certificate", per: "host" },
  "tls-scraper": { kind: "certificate", meaning: "Prometheus's certificate" },
};

/** While a cloud moves to a new seed, a name with this prefix is the secret from the seed that is not in use. */
export const OTHER = "other-";

/** By name, sorted. */
export const secretsOf = once(({ options }: Catalogue): Readonly<Record<string, SecretEntry>> =>
  Object.fromEntries(
    [OF_HOSTS, ...Object.values(options).map(({ secrets = {} }) => secrets)]
      .flatMap((secrets) => Object.entries(secrets))
      .sort(([a], [b]) => (a < b ? -1 : 1)),
  ),
);

/**
 * The entry of a secret by its full name, family members included, in a cloud of these hosts.
 *
 * @param hosts A set or map of their names.
 */
export function findSecret(
  catalogue: Catalogue,
  name: string,
  hosts: { has(host: string): boolean },
): SecretEntry | undefined {
  if (name.startsWith(OTHER)) return findSecret(catalogue, name.slice(OTHER.length), hosts);
  return Object.entries(secretsOf(catalogue)).find(([entryName, { per }]) => {
    if (per === undefined) {
      return name === entryName;
    }
    const member = name.startsWith(`${entryName}-`) ? name.slice(entryName.length + 1) : "";
    if (per === "name") return member !== "";
    return per === "host" ? hosts.has(member) : /^[1-9]\d*$/.test(member);
  })?.[1];
}

/** The names that `secretVersions` can rotate in a cloud of these hosts. Fernet repositories rotate by a count of their own. */
export function rotatableNames(catalogue: Catalogue, hosts: readonly string[]): string[] {
  return Object.entries(secretsOf(catalogue))
    .filter(
      ([, { fixed, formOf, given, kind, of }]) =>
        !fixed && !given && (of ?? formOf) === undefined && kind !== "certificate",
    )
    .flatMap(([name, { per }]) => {
      if (per === "host") {
        return hosts.map((host) => `${name}-${host}`);
      }
      return per === "rotation" ? [] : [name];
    })
    .sort();
}

/** The names that `secrets` can set by hand: the passwords. */
export function overridableNames(catalogue: Catalogue, hosts: readonly string[]): string[] {
  return Object.entries(secretsOf(catalogue))
    .filter(([, { given, kind }]) => kind === "password" && !given)
    .flatMap(([name, { per }]) => (per ? hosts.map((host) => `${name}-${host}`) : [name]));
}

/** The secret that has the password of a host's BMC. */
export function bmcSecret(
  host: string,
  { ownPassword }: { readonly ownPassword: boolean },
): string {
  return ownPassword ? `bmc-${host}` : "pacemaker-bmc";
}

/** Whether it is the password of an existing BMC, which the operator chose. */
export function isGiven(name: string): boolean {
  return name === "pacemaker-bmc" || name.startsWith("bmc-");
}

/** ipmitool reads it from a file, and IPMI 2.0 knows 20 bytes. */
export function isBmcPassword(text: string): boolean {
  return /^[\x21-\x7e]{12,20}$/.test(text);
}
