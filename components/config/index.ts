import * as pulumi from "@pulumi/pulumi";
import type {
  CloudOptions,
  StackSecrets,
  Cloud,
  HostConfig,
  Names,
  Role,
  SecretInputs,
} from "./cloud";
import { ConfigError, exposed, setSecret, setSeed } from "./errors";
import { once } from "./once";
import { resolveSource } from "./parse";
import { isSecretOption, secretOptions } from "./schema";
import { bmcSecret } from "./secret-names";
import { clearParts, ownOptions, type Source, withFiles } from "./source";
import { NAMESPACE, ROOT } from "../core/paths";

/**
 * The only door to configuration: nothing else reads `pulumi.Config`.
 *
 * `loadCloud()` gives a plain, checked, deeply frozen value that decides the whole plan. Secrets are
 * not in it; `loadSecretInputs()` gives those, for components/secrets/index.ts alone.
 */

export type * from "./cloud";
export { ConfigError, exposed } from "./errors";
export { parseSource, resolveSource } from "./parse";
export { clearParts, ownOptions, type Source, withFiles } from "./source";
export { isSecretOption, networkNames, secretOptions } from "./schema";

/** The hosts that have a role, by id. */
export function hostsWith(cloud: Pick<Cloud, "hosts">, role: Role): readonly HostConfig[] {
  return withRole(cloud.hosts, role);
}

const withRole = once((hosts: Cloud["hosts"], role: Role): readonly HostConfig[] =>
  hosts.filter((host) => host.roles.includes(role)),
);

/** Management addresses of the other controllers. */
export function otherControllers(
  cloud: Pick<Cloud, "hosts">,
  host: Pick<HostConfig, "name">,
): string[] {
  return hostsWith(cloud, "controller")
    .filter(({ name }) => name !== host.name)
    .map(({ addresses }) => addresses.management);
}

/** The hosts that are there: not those whose state is `absent`. */
export function presentHosts<H extends Pick<HostConfig, "state">>(hosts: readonly H[]): H[] {
  return hosts.filter(({ state }) => state !== "absent");
}

/** @throws ConfigError naming the passwords that are not ours to make, because the machines have them already. */
export function refuseMissingPasswords(
  names: Names,
  cloud: Pick<Cloud, "backend" | "hosts">,
  secrets: Readonly<Record<string, string>> = {},
): void {
  const missing = givenPasswords(cloud).filter((name) => !(name in secrets));
  if (missing.length === 0) return;
  throw new ConfigError(
    names,
    missing.map((name) => ({
      path: `secrets.${name}`,
      what: "is missing, and only you know the password of the BMCs",
      fix: `set it: ${setSecret(names, `secrets.${name}`)}`,
    })),
  );
}

function givenPasswords(cloud: Pick<Cloud, "backend" | "hosts">): readonly string[] {
  if (cloud.backend !== "inventory") return [];
  const names = cloud.hosts.flatMap(({ name, bmc }) => (bmc ? [bmcSecret(name, bmc)] : []));
  return [...new Set(names)].sort();
}

/**
 * Reads the stack's configuration.
 *
 * @throws ConfigError listing every mistake; that of a missing password only where this is no preview.
 */
export function loadCloud(args?: CloudOptions): Cloud {
  const names = currentNames();
  const raw = readStack(names);
  const { cloud, warnings } = resolveSource(loadSource(args), names);
  // Pulumi decrypts before it hands over, so only this tells an encrypted value from one in clear text.
  const inClear = secretOptions
    .filter((key) => !isStoredAsSecret(`${names.project}:${key}`))
    .flatMap((key) => clearParts(raw[key], key));
  if (inClear.length > 0) throw exposed(names, inClear);
  refuseHidden(names, Object.keys(raw));
  if (!pulumi.runtime.isDryRun()) {
    refuseMissingPasswords(names, cloud, raw.secrets as Record<string, string> | undefined);
  }
  for (const warning of warnings.filter((each) => !warned.has(each))) {
    warned.add(warning);
    void pulumi.log.warn(warning);
  }
  return cloud;
}

/** A program may load its cloud more than once. */
const warned = new Set<string>();

/**
 * Reads the secret part of the stack's configuration; for components/secrets/index.ts.
 *
 * @throws ConfigError where there is no seed, unless this is a preview.
 */
export function loadSecretInputs(): SecretInputs {
  const names = currentNames();
  const { seed, secrets, sshPrivateKey, tlsPrivateKey } = readStack(names);
  if (seed === undefined && !pulumi.runtime.isDryRun()) {
    throw new ConfigError(names, [
      {
        path: "seed",
        what: "is missing, and all passwords and keys are derived from it",
        fix: `set it: ${setSeed(names)} (./cloud up does it)`,
      },
    ]);
  }
  return {
    seed: seed === undefined ? undefined : pulumi.secret(seed as string),
    overrides: Object.fromEntries(
      Object.entries({
        ...(secrets as Record<string, string> | undefined),
        ...(sshPrivateKey === undefined ? {} : { "ssh-deployer": sshPrivateKey as string }),
        ...(tlsPrivateKey === undefined ? {} : { "tls-public": tlsPrivateKey as string }),
      }).map(([name, value]) => [name, pulumi.secret(value)]),
    ),
  };
}

/** The options as they were given: by the program's arguments, or else by the stack file. */
export function loadSource(args?: CloudOptions): Source {
  return withFiles({ ...readStack(currentNames()), ...args }, ROOT);
}

/** The secret options in clear text, for the guards that log in to hosts. */
export function loadStackSecrets(): StackSecrets {
  const options = Object.entries(readStack(currentNames()));
  return Object.fromEntries(options.filter(([name]) => isSecretOption(name)));
}

function currentNames(): Names {
  return { project: NAMESPACE, stack: pulumi.getStack() };
}

/**
 * The options of the project's namespace by name, lists and maps decoded.
 *
 * `pulumi.Config` cannot list its keys, so that a misspelt option would go unseen.
 */
function readStack(names: Names): Record<string, unknown> {
  const own = ownOptions(pulumi.runtime.allConfig(), names) as Record<string, string>;
  return Object.fromEntries(Object.entries(own).map(([name, text]) => [name, decode(text)]));
}

/** Pulumi hands lists and maps over as JSON, and everything else as text. */
function decode(text: string): unknown {
  if (!/^[[{]/.test(text)) {
    return text;
  }
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

/** @throws ConfigError naming encrypted options that aren't secrets: the state would have them in clear text. */
function refuseHidden(names: Names, keys: readonly string[]): void {
  const hidden = keys.filter(
    (key) => !isSecretOption(key) && isStoredAsSecret(`${names.project}:${key}`),
  );
  if (hidden.length === 0) return;
  throw new ConfigError(
    names,
    hidden.map((path) => ({
      path,
      what: "is encrypted, but Pulumi's state would show it in clear text: only seed, secrets and private keys are kept secret",
      fix: "write it in clear text",
      inStack: true,
    })),
  );
}

/** The SDK knows which keys were encrypted, but does not declare it. */
function isStoredAsSecret(key: string): boolean {
  const { isConfigSecret } = pulumi.runtime as unknown as {
    isConfigSecret: typeof isStoredAsSecret;
  };
  return isConfigSecret(key);
}
