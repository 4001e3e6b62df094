import type { Cloud, StackSecrets } from "../config";
import { type Inputs, nameOf, type State } from "../core/state";
import { plainSecrets } from "../secrets";

/**
 * Whether a state without fingerprints was deployed with this seed. One equal password proves it. The others may have been set by hand,
 * or have a new version.
 */
export function mayComeFrom(
  cloud: Cloud,
  { nextSeed, secrets = {}, seed }: StackSecrets,
  decrypted: State["resources"],
): boolean {
  if (seed === undefined) return false;
  const derived = decrypted.flatMap(({ inputs, outputs, urn }): unknown[] => [
    ...(nameOf(urn).startsWith("base-secrets-") ? [inputs?.stdin] : []),
    ...("keystone-admin" in secrets ? [] : adminPassword(outputs)),
  ]);
  const text = JSON.stringify(derived);
  return (
    derived.length === 0 ||
    [...plainSecrets(cloud, seed, nextSeed).values()].some((value) => text.includes(value))
  );
}

function adminPassword(outputs: Inputs = {}): unknown[] {
  return outputs.adminPassword === undefined ? [] : [outputs.adminPassword];
}
