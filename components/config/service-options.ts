import type { z } from "zod";

/**
 * What a configuration has to know of a service: the options.ts in its folder. That file imports only zod, this file and
 * primitives.ts, because the service's definition imports the configuration.
 */
export interface ServiceOptions {
  /** What it is for, if a cloud has it only when `services` names it. */
  readonly optional?: string;
  /** The extension that has it. */
  readonly module?: string;
  /** It keeps its data in pools that the program creates. */
  readonly needsOwnCeph?: true;
  /** Its blocks of the stack file, by name. */
  readonly blocks?: Readonly<Record<string, z.ZodType>>;
  readonly secrets?: Readonly<Record<string, SecretEntry>>;
  /** The database connections that it keeps on one controller. It may read its own blocks from `settings`. */
  readonly connections?: (pools: Pools, settings: never) => number;
}

/** Connections to one database, on one controller. */
export interface Pools {
  /** The most that one process opens. */
  readonly limit: number;
  /** Of all processes of an API. */
  readonly api: number;
  /** Of all workers of a daemon. */
  readonly daemon: number;
}

/**
 * - `password`: base62 text
 * - `keyfile`: longer base62 text for a daemon's key file
 * - `ssh`: an ed25519 pair
 * - `ssh-public`: the public half of another family's pair. No secret, but it travels with them
 * - `fernet`: 32 bytes, base64url
 * - `cephx`: an AES key as Ceph writes it
 * - `tls`: a key on the curve P-256, in PEM
 * - `certificate`: one that the stack issues, with its key unless it is a CA's
 * - `thumbprint`: of the `tls` key of the same name (RFC 7638)
 */
type SecretKind =
  | "password"
  | "keyfile"
  | "ssh"
  | "ssh-public"
  | "fernet"
  | "cephx"
  | "tls"
  | "certificate"
  | "thumbprint";

export interface SecretEntry {
  readonly kind: SecretKind;
  readonly meaning: string;
  /** Characters of a password or key file. Default 32 (190 bits). */
  readonly length?: number;
  /** The name is a family: one secret for each host, rotation or name from the options, named `<name>-<host>` or `<name>-<n>`. */
  readonly per?: "host" | "name" | "rotation";
  /** Another system knows it, so the operator has to set it. Any text will do: hosts get it quoted for this kind of file. */
  readonly given?: "alone" | "apache" | "oslo";
  /** Only a new seed rotates it: that takes the old and the new one together. */
  readonly fixed?: true;
  /** It follows a new seed one step before the others. */
  readonly early?: true;
  /** The family whose public halves these are; they have its versions. */
  readonly of?: string;
  /** Of a certificate: the secret of its CA. Without it, it is a CA's own. */
  readonly signedBy?: string;
  /** It is another form of this secret, and has its versions. */
  readonly formOf?: string;
}

/** A service's account in Keystone and the one in the database. */
export function account(name: string, title: string): Record<string, SecretEntry> {
  return {
    [name]: { kind: "password", meaning: `${title}'s account in Keystone` },
    [`${name}-db`]: { kind: "password", meaning: `${title}'s database account` },
  };
}

/** The same, and one in RabbitMQ. */
export function accountWithBus(name: string, title: string): Record<string, SecretEntry> {
  return {
    ...account(name, title),
    [`${name}-bus`]: { kind: "password", meaning: `${title}'s account in RabbitMQ` },
  };
}
