/**
 * The only door to configuration: nothing else reads `pulumi.Config`.
 *
 * `loadCloud()` gives a plain, checked, deeply frozen value that decides the whole plan. Secrets are
 * not in it; `loadSecretInputs()` gives those, for components/secrets/index.ts alone.
 */

export type * from "./cloud";
export { ConfigError, exposed } from "./errors";
export { configurationOf, parseSource, resolveSource, withCatalogue } from "./parse";
export { hostsWith, otherControllers, presentHosts, shortName } from "./hosts";
export { cloudOf, loadCloud, loadSecretInputs, loadSource, loadStackSecrets } from "./load";
export { ownOptions } from "./namespace";
export { isSecretOption, networkNames, secretOptions } from "./schema";
export { clearParts, refuseMissingPasswords } from "./secret-options";
export { type Source, withFiles } from "./source";
