import type { Cloud } from "../config";
import { findSecret } from "../config/secret-names";
import { documentOf, type State } from "../core/state";

/** Some keys can't be rotated: what they open or encrypt would keep the old one. They stay at the version that was deployed. */
export function rotationRefusals(
  { secretVersions }: Pick<Cloud, "secretVersions">,
  { resources }: State,
): string[] {
  const deployed = new Map(
    resources.flatMap((each) => Object.entries(documentOf(each)?.secrets ?? {})),
  );
  return [...deployed]
    .filter(
      ([name, version]) =>
        version !== (secretVersions[name] ?? 1) && findSecret(name, new Set())?.fixed,
    )
    .map(
      ([name, version]) =>
        `secretVersions.${name}: this key can't be rotated yet, and the cloud has version ${version}. Fix: set it to ${version}`,
    );
}
