import type * as pulumi from "@pulumi/pulumi";
import { type Cloud, loadSecretInputs, type SecretInputs, type StackSecrets } from "../config";
import { remember } from "../util/once";
import { findSecret, secretsOf } from "../config/secret-names";
import type { SecretEntry } from "../config/service-options";
import { derivationKey, derive, seedOf } from "./derive";
import { password, sshKeyPair } from "./encodings";
import { credentialRepository, fernetRepository } from "./repositories";
import { QUOTED } from "../util/render";
import { sdk } from "../util/sdk";
import { givenSecrets } from "../config/given-secrets";
import { type Versioned, versionOf, withoutOther } from "./versions";

export * from "./encodings";
export * from "./repositories";

/**
 * Passwords and keys, all derived from the stack's one seed by name and version.
 *
 * Nothing is stored and nothing is random: the same seed gives the same cloud, a preview can be run
 * anywhere, and a secret is rotated by adding one to its version.
 */

/** The part of a cloud that its secrets depend on. */
type SecretsOf = Versioned & Pick<Cloud, "keystone"> & Parameters<typeof givenSecrets>[0];

/** The secrets of one cloud. Every value is a secret output; names and versions are plain. */
export class Secrets {
  private readonly values = new Map<string, pulumi.Output<string>>();
  private readonly hosts: ReadonlyMap<string, Cloud["hosts"][number]>;

  /**
   * @param inputs Default: the stack's own.
   * @throws ConfigError where there is no seed, unless this is a preview: then every value is unknown.
   */
  constructor(
    private readonly cloud: SecretsOf,
    private readonly inputs: SecretInputs = loadSecretInputs(cloud.catalogue),
  ) {
    // Each host asks for the secrets of all: to look through the hosts for each would be the third power of their number.
    this.hosts = new Map(cloud.hosts.map((host) => [host.name, host]));
  }

  /**
   * What a plan may show of a secret.
   *
   * @throws Error where there is no such secret: a mistake in this program, not in the configuration.
   */
  ref(name: string): { name: string; version: number } {
    this.entry(name);
    return { name, version: versionOf(this.cloud, name) };
  }

  /**
   * The text of a secret; of a key pair, its private key.
   *
   * @throws Error where there is no such secret.
   */
  value(name: string): pulumi.Output<string> {
    const entry = this.entry(name);
    return remember(this.values, name, () => {
      if (entry.of !== undefined) {
        return sdk().secret(this.publicKey(pairOf(name, entry.of)));
      }
      const override = this.inputs.overrides[withoutOther(name)];
      if (override && entry.given) return override.apply(QUOTED[entry.given]);
      return override ?? this.derive(name, (seeds) => derive(this.cloud, seeds, name, entry));
    });
  }

  /** The password of a user that a `Team` creates. No name in the catalogue has a slash, so it can't be a service's. */
  ofUser(user: string): pulumi.Output<string> {
    const name = `user/${user}`;
    return this.derive(name, (seeds) => password(derivationKey(this.cloud, seeds, name)));
  }

  /** The public half of a key pair, or what the configuration says of a host that has one already: `ssh-ed25519 AAAA…`, as authorized_keys, known_hosts and `hostKey` take it. */
  publicKey(name: string): pulumi.Output<string> {
    if (this.entry(name).kind !== "ssh") {
      throw new Error(`${name} is not a key pair`);
    }
    const host = name.startsWith(HOST_KEY)
      ? this.hosts.get(name.slice(HOST_KEY.length))
      : undefined;
    const pinned = host?.ssh.hostKey;
    if (pinned !== undefined) return sdk().secret(pinned);
    return remember(this.values, `${name} public`, () =>
      this.derive(name, (seeds) => plainPublicKey(this.cloud, seeds, name)),
    );
  }

  /** Every secret of this cloud by name, sorted, without certificates. */
  names(): readonly string[] {
    const keys = [...fernetRepository(this.cloud), ...credentialRepository(this.cloud)];
    return Object.entries(secretsOf(this.cloud.catalogue))
      .filter(([, { given, kind, per }]) => per !== "rotation" && !given && kind !== "certificate")
      .flatMap(([name, { per }]) =>
        per === "host" ? this.members(name).map((host) => `${name}-${host.name}`) : [name],
      )
      .concat(keys.map(({ secret }) => secret))
      .concat(givenSecrets(this.cloud).filter((name) => this.entry(name).given))
      .sort();
  }

  /** The hosts that have a secret of a family. */
  private members(family: string): Cloud["hosts"] {
    return family === "bmc"
      ? this.cloud.hosts.filter(({ bmc }) => bmc?.ownPassword)
      : this.cloud.hosts;
  }

  private entry(name: string): SecretEntry {
    const entry = findSecret(this.cloud.catalogue, name, this.hosts);
    if (entry === undefined) {
      throw new Error(`there is no secret ${name}: add it to its service's options.ts`);
    }
    return entry;
  }

  private derive(name: string, from: (seeds: StackSecrets) => string): pulumi.Output<string> {
    const which = seedOf(this.cloud, name);
    const input = this.inputs[which];
    // Unknown without a seed: a preview shows the same plan, with values that come later.
    return input === undefined
      ? sdk().secret(sdk().unknown as unknown as string)
      : sdk()
          .secret(input)
          .apply((seed) => from({ [which]: seed }));
  }
}

const HOST_KEY = "ssh-host-";

/** The pair whose public half a name stands for: `ssh-known-cmp1` for `ssh-host-cmp1`. */
function pairOf(name: string, family: string): string {
  const host = name.replace(/^ssh-known-/, "");
  return `${family}-${host}`;
}

/** One password or key in clear, for a command or a guard. */
export function plainSecret(cloud: SecretsOf, secrets: StackSecrets, name: string): string {
  const given = secrets.secrets?.[name];
  if (given !== undefined) return given;
  const entry = findSecret(cloud.catalogue, name, new Set(cloud.hosts.map((host) => host.name)))!;
  if (entry.given)
    throw new Error(
      `expected the secret ${name}, got none. Fix: ./cloud config set secrets.${name}`,
    );
  return derive(cloud, secrets, name, entry);
}

/** The public half of a derived key for SSH. */
export function plainPublicKey(cloud: Versioned, secrets: StackSecrets, name: string): string {
  return sshKeyPair(derivationKey(cloud, secrets, name)).publicKey;
}

/** Every secret of a cloud in clear, by name: for tools that log in without Pulumi, and tests that search for leaks. */
export function plainSecrets(cloud: SecretsOf, seed: string, nextSeed = seed): Map<string, string> {
  const secrets = new Secrets(cloud, { seed: undefined, overrides: {} });
  const hosts = new Set(cloud.hosts.map((host) => host.name));
  return new Map(
    secrets.names().flatMap((name) => {
      const entry = findSecret(cloud.catalogue, name, hosts);

      return entry && entry.of === undefined
        ? [[name, derive(cloud, { nextSeed, seed }, name, entry)]]
        : [];
    }),
  );
}
