import type { Cloud, StackSecrets } from "../config";
import { CLOUD, type Inputs, isOfCloud, nameOf, type State } from "../core/state";
import { password, plainSecrets } from "../secrets";
import { lostSeed, otherSeed } from "./messages";

/** A deployed cloud keeps its seed, whatever happens to the stack file (docs/decisions/0062). */

/** What the state has of it, among the outputs of the cloud's component. */
export interface SeedRecord {
  /** By the seed's number. They are no secrets, so a preview compares them without a passphrase. */
  readonly seedFingerprints: Readonly<Record<string, string>>;
  /** The secret options of the last update. Encrypted. */
  readonly stackSecrets: StackSecrets;
}

/** Also one whose first update was interrupted before it recorded a host. */
export function hasCloud({ pending, resources }: State): boolean {
  return [...resources, ...pending.map(({ resource }) => resource)].some(
    (each) => each.type === CLOUD || isOfCloud(each),
  );
}

/** Empty if an earlier version wrote the state. */
export function seedRecord({ resources }: State): Partial<SeedRecord> {
  return resources.find(({ type }) => type === CLOUD)?.outputs ?? {};
}

export function seedFingerprints(
  { security: { generation, rotation } }: Pick<Cloud, "security">,
  { nextSeed, seed }: StackSecrets,
): SeedRecord["seedFingerprints"] {
  const seeds = [seed, rotation && nextSeed].flatMap((each, i) =>
    each === undefined ? [] : [[generation + i, fingerprint(each)] as const],
  );
  return Object.fromEntries(seeds);
}

function fingerprint(seed: string): string {
  return password({ seed, stack: "", name: "seed-fingerprint", version: 1 });
}

/** @param decrypted The state with its secrets, for one without fingerprints. Undefined if they can't be read. */
export function seedRefusals(
  cloud: Cloud,
  secrets: StackSecrets,
  state: State,
  decrypted: () => State | undefined,
): string[] {
  if (!hasCloud(state)) return [];
  if (secrets.seed === undefined) return [lostSeed(cloud.stack)];
  const deployed = seedRecord(state).seedFingerprints;
  const fits = deployed
    ? agree(seedFingerprints(cloud, secrets), deployed)
    : mayComeFrom(cloud, secrets, decrypted()?.resources ?? []);
  return fits ? [] : [otherSeed(cloud.stack)];
}

/** A rotation adds a number or drops one, and never both. */
function agree(given: SeedRecord["seedFingerprints"], deployed: typeof given): boolean {
  const shared = Object.keys(given).filter((number) => number in deployed);
  return shared.length > 0 && shared.every((number) => given[number] === deployed[number]);
}

/** One equal password proves it. The others may have been set by hand, or have a new version. */
export function mayComeFrom(
  cloud: Cloud,
  { nextSeed, secrets = {}, seed }: StackSecrets,
  decrypted: State["resources"],
): boolean {
  const derived = decrypted.flatMap(({ inputs, outputs, urn }): unknown[] => [
    ...(nameOf(urn).startsWith("base-secrets-") ? [inputs?.stdin] : []),
    ...("keystone-admin" in secrets ? [] : adminPassword(outputs)),
  ]);
  const text = JSON.stringify(derived);
  return (
    derived.length === 0 ||
    [...plainSecrets(cloud, seed!, nextSeed).values()].some((value) => text.includes(value))
  );
}

function adminPassword(outputs: Inputs = {}): unknown[] {
  return outputs.adminPassword === undefined ? [] : [outputs.adminPassword];
}
