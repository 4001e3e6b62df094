import type { Cloud, Names } from "./cloud";
import { ConfigError, exposed, setSecret } from "./errors";
import { isSecretOption, secretOptions } from "./schema";
import { bmcSecret, isGiven } from "./secret-names";
import { isMap, type Options, pathsOf } from "./tree";
import { givenSecrets } from "./given-secrets";

/** Which options a stack has to encrypt, and which it may not. */

/** Of a secret option as it is written, what is not encrypted: an option, or the names in a map. */
export function clearParts(value: unknown, path: string): string[] {
  if (value === undefined || value === null || value === "") return [];
  if (!isMap(value)) return [path];
  if ("secure" in value) return [];
  return Object.entries(value).flatMap(([name, part]) => clearParts(part, `${path}.${name}`));
}

/** A value of a stack file that Pulumi decrypts. */
export function isEncrypted(value: unknown): boolean {
  return isMap(value) && typeof value.secure === "string" && Object.keys(value).length === 1;
}

export function withoutSecretOptions(options: Options): Options {
  return Object.fromEntries(Object.entries(options).filter(([name]) => !isSecretOption(name)));
}

/**
 * @param options As a stack file has them.
 * @throws ConfigError naming secrets in clear text, or other options that are encrypted: the state would have those in clear text.
 */
export function checkEncryption(names: Names, options: Options): void {
  const inClear = secretOptions.flatMap((option) => clearParts(options[option], option));
  if (inClear.length > 0) throw exposed(names, inClear);
  const hidden = new Set(
    pathsOf(withoutSecretOptions(options), isEncrypted).map(([name]) => String(name)),
  );
  if (hidden.size === 0) return;
  throw new ConfigError(
    names,
    [...hidden].map((path) => ({
      path,
      what: "is encrypted, but Pulumi's state would show it in clear text: only seed, secrets and private keys are kept secret",
      fix: "write it in clear text",
      inStack: true,
    })),
  );
}

/** @throws ConfigError naming the passwords that are not ours to make, because the machines have them already. */
export function refuseMissingPasswords(
  names: Names,
  cloud: Cloud,
  secrets: Readonly<Record<string, string>> = {},
): void {
  const error = missingPasswords(names, cloud, secrets);
  if (error) throw error;
}

/** The same error, or undefined. @param secrets Only their names count, so they may be encrypted. */
export function missingPasswords(
  names: Names,
  cloud: Cloud,
  secrets: Options = {},
): ConfigError | undefined {
  const missing = [...givenPasswords(cloud), ...givenSecrets(cloud)].filter(
    (name) => !(name in secrets),
  );
  if (missing.length === 0) return undefined;
  return new ConfigError(
    names,
    missing.map((name) => ({
      path: `secrets.${name}`,
      what: `is missing, and only you know ${isGiven(name) ? "the password of the BMCs" : "it"}`,
      fix: `set it: ${setSecret(names, `secrets.${name}`)}`,
    })),
  );
}

function givenPasswords(cloud: Pick<Cloud, "backend" | "hosts">): readonly string[] {
  if (cloud.backend !== "inventory") return [];
  const names = cloud.hosts.flatMap(({ name, bmc }) => (bmc ? [bmcSecret(name, bmc)] : []));
  return [...new Set(names)].sort();
}
