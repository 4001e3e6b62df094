import {
  clearParts,
  type Cloud,
  exposed,
  isSecretOption,
  ownOptions,
  parseSource,
  secretOptions,
  type Source,
  withFiles,
} from "../../components/config";
import { stackFile } from "./stack-file";
import { ROOT, NAMESPACE } from "../../components/core/paths";

/** A stack's options, as the commands see them. */

/** The stack's configuration, by the same door as the program's. */
export function stackCloud(stack: string): Cloud {
  return parseSource(stackSource(stack), { project: NAMESPACE, stack });
}

/** The same while `tls.certificate` doesn't exist yet, and the name that it will have. */
export function cloudBeforeTls(stack: string): { cloud: Cloud; name: string } {
  const source = stackSource(stack);
  const { tls, ...raw } = source.raw as { readonly tls?: { readonly name?: string } };
  const cloud = parseSource({ ...source, raw }, { project: NAMESPACE, stack });
  return { cloud, name: tls?.name ?? cloud.vips.public };
}

/**
 * The stack's options as its file has them, without secrets: only a passphrase reads those, and they decide nothing of the plan.
 *
 * @throws ConfigError naming the secrets that are there in clear text.
 */
export function stackSource(stack: string): Source {
  const names = { project: NAMESPACE, stack };
  const raw = ownOptions(stackFile(stack), names);
  const inClear = secretOptions.flatMap((option) => clearParts(raw[option], option));
  if (inClear.length > 0) throw exposed(names, inClear);
  // The program refuses other encrypted options, and says why.
  const plain = Object.entries(raw).filter(
    ([name, value]) =>
      !isSecretOption(name) && (value as { secure?: string } | null)?.secure === undefined,
  );
  return withFiles(Object.fromEntries(plain), ROOT);
}
