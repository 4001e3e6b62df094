import type { StackSecrets } from "../config";
import type { SecretEntry } from "../config/service-options";
import { type DerivationKey, deriveText, tlsKey } from "./encodings";
import {
  certificatesEnd,
  claimsOf,
  generationOf,
  originOf,
  type Versioned,
  versionInSeed,
} from "./versions";
import { issued, selfSigned, type Subject } from "./x509";

/** From a seed and a name to a value. */

export function seedOf(
  cloud: Pick<Versioned, "catalogue" | "security">,
  name: string,
): "nextSeed" | "seed" {
  return generationOf(cloud, name) > cloud.security.generation ? "nextSeed" : "seed";
}

/** @throws Error without the seed. */
export function derivationKey(cloud: Versioned, seeds: StackSecrets, name: string): DerivationKey {
  const seed = seeds[seedOf(cloud, name)];
  if (seed === undefined) throw new Error(`expected the secret ${name}, got none. Fix: ./cloud up`);
  return {
    seed,
    stack: cloud.stack,
    name: originOf(cloud, name),
    version: versionInSeed(cloud, name),
  };
}

/** A CA with its key, which no host gets. @param name Of its secret. */
export function authority(cloud: Versioned, seeds: StackSecrets, name: string): Subject {
  const kind = name.split("-").at(-1)!;
  return {
    name: `${cloud.stack.slice(0, 40)} ${kind} CA ${generationOf(cloud, name)}`,
    key: tlsKey(derivationKey(cloud, seeds, name)),
  };
}

export function derive(
  cloud: Versioned,
  seeds: StackSecrets,
  name: string,
  entry: SecretEntry,
): string {
  const key = deriveText(derivationKey(cloud, seeds, name), entry);
  if (entry.kind !== "certificate") return key;
  const claims = claimsOf(cloud, name);
  if (!claims) return selfSigned(authority(cloud, seeds, name));
  const { kind, names } = claims;
  const signer = authority(cloud, seeds, entry.signedBy ?? `tls-authority-${kind}`);
  // In one file, so that a daemon never reads a new certificate with an old key.
  return issued(signer, { key, name: names[0]! }, names, certificatesEnd(cloud)) + key;
}
