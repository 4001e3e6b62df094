import * as path from "node:path";
import type { Names } from "../../components/config";
import type { Catalogue } from "../../components/config/catalogue";
import { ConfigError } from "../../components/config/errors";
import { withExtensions } from "../../components/config/source";
import { respell } from "../../components/config/spelling";
import { readStackFile, type StackFile, stackFileName } from "../../components/config/stack-file";
import type { Options } from "../../components/config/tree";
import { readText } from "../../components/config/text-file";
import { BUILT_IN } from "../../components/services";
import { NAMESPACE, ROOT } from "../../components/util/paths";
import { isSecretOption } from "../../components/config/schema";

/** The project's stack files. Doesn't load Pulumi's SDK: every command begins with it. */

export function namesOf(stack: string): Names {
  return { project: NAMESPACE, stack };
}

/** By stack: the options that its program passes as arguments. cli/project/in-code.ts reads them before a command runs. */
export const programArguments = new Map<string, Options>();

/** Whether the stack's file leaves the options to the program. The command itself reports a file that is missing, empty or wrong. */
export function mayBeInCode(stack: string): boolean {
  try {
    const {
      content = {},
      options = {},
      strays = [],
    } = readStackFile(BUILT_IN, ROOT, namesOf(stack), true) ?? {};
    return (
      Object.keys(content).length > 0 &&
      strays.length === 0 &&
      Object.keys(options).every(isSecretOption)
    );
  } catch (error) {
    if (error instanceof ConfigError) return false;
    throw error;
  }
}

/** Where every command gets the options from, as they are written: in the file, or in the program. */
export function rawOptions(stack: string): StackFile {
  const file = openStackFile(stack);
  return { ...file, options: { ...file.options, ...programArguments.get(stack) } };
}

/** With those of the stack's extensions that can be loaded. */
export function stackCatalogue(stack: string): Catalogue {
  return withExtensions(BUILT_IN, rawOptions(stack).options, ROOT).catalogue;
}

/** A stack's file as it is written, with its mistakes. */
export function openStackFile(stack: string): StackFile {
  const file = readStackFile(BUILT_IN, ROOT, namesOf(stack), programArguments.has(stack));
  if (file) return file;
  throw new Error(
    `the stack ${stack} has no file ${stackFileName(ROOT, stack)}. Fix: write it, or name another stack with -s`,
  );
}

/**
 * The cloud's options in a stack's file, in their clean spelling and with the namespace.
 *
 * @throws ConfigError for mistakes that Pulumi would hide when it writes the file: it turns `021` into 17.
 */
export function stackFile(stack: string): Options {
  const file = rawOptions(stack);
  const { options, mistakes } = respell(stackCatalogue(stack), file.options);
  mistakes.unshift(...file.strays);
  if (mistakes.length > 0) throw new ConfigError(namesOf(stack), mistakes);
  return Object.fromEntries(
    Object.entries(options).map(([name, value]) => [`${NAMESPACE}:${name}`, value]),
  );
}

/** A YAML file, by its path from the project's folder. */
export function projectText(name: string): string {
  return readText(path.join(ROOT, name), name);
}
