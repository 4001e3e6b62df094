import type { Cloud } from "../config";
import { findSecret, OTHER } from "../config/secret-names";
import { documentOf, type State } from "../core/state";
import { PER_SEED } from "../secrets/versions";

/** Some keys can't be rotated alone: what they open or encrypt would keep the old one. They stay at the version that was deployed. */
export function rotationRefusals(
  { catalogue, secretVersions }: Pick<Cloud, "catalogue" | "secretVersions">,
  { resources }: State,
): string[] {
  const deployed = new Map(
    resources.flatMap((each) => Object.entries(documentOf(each)?.secrets ?? {})),
  );
  return [...deployed]
    .map(([name, version]) => [name, ((version - 1) % PER_SEED) + 1] as const)
    .filter(
      ([name, version]) =>
        !name.startsWith(OTHER) &&
        version !== (secretVersions[name] ?? 1) &&
        findSecret(catalogue, name, new Set())?.fixed,
    )
    .map(
      ([name, version]) =>
        `secretVersions.${name}: this key can't be rotated alone, and the cloud has version ${version}. Fix: set it to ${version}`,
    );
}
