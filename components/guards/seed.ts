import type { Cloud, StackSecrets } from "../config";
import { findSecret } from "../config/secret-names";
import { CLOUD, deployedCloud, isOfCloud, type State } from "../core/state";
import { password } from "../secrets";
import { lostSeed, otherSeed } from "./messages";

/** A deployed cloud keeps its seed, whatever happens to the stack file (docs/decisions/0062). */

/** What the state has of it, among the outputs of the cloud's component. */
export interface SeedRecord {
  /** By the seed's number. They are no secrets, so a preview compares them without a passphrase. */
  readonly seedFingerprints: Readonly<Record<string, string>>;
  /** Fingerprints of the passwords in `secrets` that can't be rotated alone. */
  readonly keptSecrets: Readonly<Record<string, string>>;
  /** The secret options of the last update. Encrypted. */
  readonly stackSecrets: StackSecrets;
}

/** Also one whose first update was interrupted before it recorded a host. */
export function hasCloud({ pending, resources }: State): boolean {
  return [...resources, ...pending.map(({ resource }) => resource)].some(
    (each) => each.type === CLOUD || isOfCloud(each),
  );
}

/** Empty until the first update has written it. */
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

export function keptSecrets(
  { catalogue }: Pick<Cloud, "catalogue">,
  { secrets = {}, seed = "" }: StackSecrets,
): SeedRecord["keptSecrets"] {
  const kept = Object.entries(secrets).filter(([name]) => {
    const { fixed, kind } = findSecret(catalogue, name, new Set()) ?? {};
    return fixed && kind === "password";
  });
  // With the seed in it, nobody can try out passwords against the state.
  return Object.fromEntries(kept.map(([name, value]) => [name, fingerprint(`${seed} ${value}`)]));
}

/** What such a password encrypts would keep the former one. */
export function keptSecretRefusals(cloud: Cloud, secrets: StackSecrets, state: State): string[] {
  const was = seedRecord(state).keptSecrets;
  const generation = deployedCloud(state.resources)?.security?.generation;
  if (!was || generation !== cloud.security.generation) return [];
  const now = keptSecrets(cloud, secrets);
  return Object.keys(was)
    .filter((name) => was[name] !== now[name])
    .map(
      (name) =>
        `secrets.${name}: the cloud's data is encrypted with the former value, and it ${name in now ? "has changed" : "is missing"}. Fix: put that line of the stack file back`,
    );
}

export function seedRefusals(cloud: Cloud, secrets: StackSecrets, state: State): string[] {
  if (!hasCloud(state)) return [];
  if (secrets.seed === undefined) return [lostSeed(cloud.stack)];
  const deployed = seedRecord(state).seedFingerprints;
  return !deployed || agree(seedFingerprints(cloud, secrets), deployed)
    ? []
    : [otherSeed(cloud.stack)];
}

/** A rotation adds a number or drops one, and never both. */
function agree(given: SeedRecord["seedFingerprints"], deployed: typeof given): boolean {
  const shared = Object.keys(given).filter((number) => number in deployed);
  return shared.length > 0 && shared.every((number) => given[number] === deployed[number]);
}
