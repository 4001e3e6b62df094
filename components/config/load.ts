import type { Catalogue } from "./catalogue";
import type { Cloud, CloudOptions, Names, SecretInputs, StackSecrets } from "./cloud";
import { ConfigError, formatPath, type Mistake, setSecret, setSeed } from "./errors";
import { ownOptions } from "./namespace";
import { resolveSource } from "./parse";
import { isSecretOption } from "./schema";
import {
  checkEncryption,
  isEncrypted,
  refuseMissingPasswords,
  withoutSecretOptions,
} from "./secret-options";
import { type Source, withExtensions, withFiles } from "./source";
import { decoded, respell } from "./spelling";
import { emptyFile, readStackFile } from "./stack-file";
import { isMap, Literal, type Options, pathsOf, valueAt } from "./tree";
import { NAMESPACE, ROOT } from "../util/paths";
import { sdk } from "../util/sdk";
import { reportArguments } from "./arguments";

/** The program's configuration, as Pulumi passes it. */

/** Whether this program's cloud was loaded with arguments. A stack has one cloud, and its secrets are loaded after it. */
let inCode = false;

/** A program may load its cloud more than once. */
const warned = new Set<string>();

/**
 * Reads the stack's configuration, and logs its warnings.
 *
 * @throws ConfigError listing every mistake; that of a missing password only where this is no preview.
 */
export function loadCloud(builtIn: Catalogue, args?: CloudOptions): Cloud {
  return cloudOf(loadSource(builtIn, args));
}

/** The same for what `loadSource` has read. */
export function cloudOf(source: Source): Cloud {
  const names = currentNames();
  const { cloud, warnings } = resolveSource(source, names);
  if (!sdk().runtime.isDryRun())
    refuseMissingPasswords(names, cloud, loadStackSecrets(cloud.catalogue).secrets);
  for (const warning of warnings.filter((each) => !warned.has(each))) {
    warned.add(warning);
    void sdk().log.warn(warning);
  }
  return cloud;
}

/** The options as they were given: by the program's arguments, or else by the stack file. Secrets are in it, in clear text. */
export function loadSource(builtIn: Catalogue, args?: CloudOptions): Source {
  inCode = args !== undefined;
  const names = currentNames();
  const passed = passedOptions(builtIn);
  if (args) checkArguments(names, args, respell(builtIn, passed).options);
  reportArguments(args);
  const warnings = checkStackFile(builtIn, names, passed);
  // Pulumi decrypts before it hands over, so only this tells an encrypted value from one in clear text.
  checkEncryption(
    names,
    passedOptions(builtIn, (text, key) => (isStoredAsSecret(key) ? { secure: "" } : decoded(text))),
  );
  const source = withFiles(
    builtIn,
    args ? { ...args, ...loadStackSecrets(builtIn) } : passed,
    ROOT,
  );
  return { ...source, warnings: [...warnings, ...(source.warnings ?? [])] };
}

/** The secret options in clear text, for the guards that log in to hosts. */
export function loadStackSecrets(catalogue: Catalogue): StackSecrets {
  const secrets = Object.entries(passedOptions(catalogue)).filter(([name]) => isSecretOption(name));
  return respell(catalogue, Object.fromEntries(secrets)).options;
}

/**
 * Reads the secret part of the stack's configuration; for components/secrets/index.ts.
 *
 * @throws ConfigError where there is no seed, unless this is a preview.
 */
export function loadSecretInputs(catalogue: Catalogue): SecretInputs {
  const names = currentNames();
  const { nextSeed, seed, secrets, sshPrivateKey, tlsPrivateKey } = loadStackSecrets(catalogue);
  if (seed === undefined && !sdk().runtime.isDryRun()) {
    throw new ConfigError(names, [
      {
        path: "seed",
        what: "is missing, and all passwords and keys are derived from it",
        fix: `set it: ${setSeed(names)} (./cloud up does it)`,
      },
    ]);
  }
  return {
    seed: seed === undefined ? undefined : sdk().secret(seed),
    nextSeed: nextSeed === undefined ? undefined : sdk().secret(nextSeed),
    overrides: Object.fromEntries(
      Object.entries({
        ...secrets,
        ...(sshPrivateKey === undefined ? {} : { "ssh-deployer": sshPrivateKey }),
        ...(tlsPrivateKey === undefined ? {} : { "tls-public": tlsPrivateKey }),
      }).map(([name, value]) => [name, sdk().secret(value)]),
    ),
  };
}

function currentNames(): Names {
  return { project: NAMESPACE, stack: sdk().getStack() };
}

/** Not by `pulumi.Config`, which cannot list its keys: a misspelt option would go unseen. */
function passedOptions(
  catalogue: Catalogue,
  read: (text: string, key: string) => unknown = decoded,
): Options {
  const all = Object.entries(sdk().runtime.allConfig()).map(
    ([key, text]) => [key, read(text, key)] as const,
  );
  return ownOptions(Object.fromEntries(all), currentNames(), {
    catalogue,
    project: sdk().getProject(),
    inCode,
  });
}

/**
 * Looks for what only the file shows: Pulumi passes 17 for `021`, and nothing for a line outside of `config`.
 *
 * @returns Warnings.
 */
function checkStackFile(builtIn: Catalogue, names: Names, passed: Options): readonly Mistake[] {
  const file = readStackFile(builtIn, ROOT, names, inCode);
  // Pulumi doesn't report a --config-file, but its options then differ from this file's.
  if (!file || !isPartOf(withoutSecretOptions(file.options), passed)) return [];
  const { catalogue } = withExtensions(builtIn, file.options, ROOT);
  const { mistakes, warnings } = respell(catalogue, file.options);
  mistakes.unshift(...file.strays);
  if (mistakes.length > 0) throw new ConfigError(names, mistakes);
  if (!inCode && Object.keys(withoutSecretOptions(passed)).length === 0)
    throw new ConfigError(names, [emptyFile(file)]);
  checkEncryption(names, file.options);
  return warnings;
}

/** Whether Pulumi passed all that is written. A Pulumi environment may add more. */
function isPartOf(written: unknown, passed: unknown): boolean {
  if (written === null || written === undefined || isEncrypted(written)) return true;
  if (written instanceof Literal)
    return written.value === "date" || written.value === Number(passed);
  const value = typeof passed === "object" ? decoded(written) : written;
  return isMap(value) || Array.isArray(value)
    ? Object.entries(value).every(([key, each]) => isPartOf(each, valueAt(passed, [key])))
    : String(value) === String(passed);
}

function checkArguments(names: Names, args: Options, ofStack: Options): void {
  const isLate = (value: unknown): boolean =>
    sdk().Output.isInstance(value) || value instanceof Promise;
  const place = "the cloud's arguments";
  const late = pathsOf(isLate(args) ? args : withoutSecretOptions(args), isLate);
  const secrets = Object.keys(args).filter(
    (name) => isSecretOption(name) && args[name] !== undefined,
  );
  const mistakes: Mistake[] = [
    ...late.map((path) => ({
      place,
      path: formatPath(path),
      what: "it is an Output or a promise, but the plan has to be known before anything is created",
      fix: "pass a plain value",
    })),
    ...secrets.map((path) => ({
      place,
      path,
      what: "secrets belong in the stack file, where Pulumi encrypts them",
      fix: `remove it, and run ${setSecret(names, path === "secrets" ? "secrets.NAME" : path)}`,
    })),
    ...Object.keys(withoutSecretOptions(ofStack)).map((path) => ({
      path,
      what: "it is in the stack file, but the program passes the options as arguments",
      fix: "move it to the arguments",
    })),
  ];
  if (mistakes.length > 0) throw new ConfigError(names, mistakes);
}

/** The SDK knows which keys were encrypted, but does not declare it. */
function isStoredAsSecret(key: string): boolean {
  const { isConfigSecret } = sdk().runtime as unknown as {
    isConfigSecret: typeof isStoredAsSecret;
  };
  return isConfigSecret(key);
}
