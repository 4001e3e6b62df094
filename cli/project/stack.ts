import {
  type Cloud,
  ConfigError,
  parseSource,
  type Source,
  withFiles,
  isSecretOption,
} from "../../components/config";
import type { Mistake } from "../../components/config/errors";
import { LIMITS } from "../../components/config/limits";
import { checkEncryption, withoutSecretOptions } from "../../components/config/secret-options";
import { emptyFile, type StackFile } from "../../components/config/stack-file";
import { withoutLiterals } from "../../components/config/tree";
import { stackFirstValues } from "./first-values";
import { namesOf, openStackFile, programArguments, rawOptions } from "./stack-file";
import { refuseOlderOptions } from "../../components/migration";
import { BUILT_IN } from "../../components/services";
import { ROOT } from "../../components/util/paths";
import { useTimeFactor } from "../../components/core/time";

/** A stack's options, as the commands see them. */

/** The stack's configuration, by the same door as the program's. */
export function stackCloud(stack: string): Cloud {
  const cloud = parseSource(stackSource(stack), namesOf(stack));
  useTimeFactor(cloud);
  return cloud;
}

/** The same while `tls.certificate` doesn't exist yet, and the name that it will have. */
export function cloudBeforeTls(stack: string): { cloud: Cloud; name: string } {
  const source = stackSource(stack);
  const { tls, ...raw } = source.raw as { readonly tls?: { readonly name?: string } };
  const cloud = parseSource({ ...source, raw }, namesOf(stack));
  return { cloud, name: tls?.name ?? cloud.vips.public };
}

/**
 * The stack's options as its file has them, without secrets: only a passphrase reads those, and they decide nothing of the plan.
 *
 * @throws ConfigError naming the secrets that are there in clear text.
 */
export function stackSource(stack: string): Source {
  const names = namesOf(stack);
  const file = rawOptions(stack);
  const plain = withoutSecretOptions(file.options);
  if (file.strays.length > 0) throw new ConfigError(names, file.strays);
  if (Object.keys(plain).length === 0) throw new ConfigError(names, [emptyFile(file)]);
  checkEncryption(names, file.options);
  refuseOlderOptions(names, plain);
  const { mistakes, warnings = [], ...source } = withFiles(BUILT_IN, plain, ROOT);
  return {
    ...source,
    firstValues: stackFirstValues(stack, source.raw),
    mistakes: [...mistakes, ...tooLarge(file)],
    warnings: [...warnings, ...unseen(file)],
  };
}

/**
 * What every command calls before it edits a stack's YAML.
 *
 * @param option Its name at the top, such as `hosts` or `secrets`.
 */
export function editableStack(stack: string, option: string): StackFile {
  if (programArguments.has(stack) && !isSecretOption(option))
    throw new Error(
      `the options of ${stack} are arguments of OpenStackCloud, not in a stack file. Fix: change ${option} in your program`,
    );
  return openStackFile(stack);
}

/** Pulumi would fail to start the program. It passes each option as JSON, inside of JSON. */
function tooLarge({ name, content }: StackFile): Mistake[] {
  const bytes = Buffer.byteLength(
    JSON.stringify(JSON.stringify(withoutLiterals(content.config ?? {}))),
  );
  if (bytes <= LIMITS.optionBytes) return [];
  const what = `Pulumi can pass ${LIMITS.optionBytes} bytes of options to the program, and these have ${bytes}`;
  return [{ place: name, path: "", what, fix: "move the hosts to inventory.file" }];
}

function unseen({ name, content }: StackFile): Mistake[] {
  if (!content.environment) return [];
  const what = "this command doesn't see options that a Pulumi environment sets";
  return [{ place: name, path: "environment", what, fix: "keep only secrets there" }];
}
