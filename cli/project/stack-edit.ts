import { shortName, type Source, withFiles } from "../../components/config";
import { withoutSecretOptions } from "../../components/config/secret-options";
import { decoded, respellAt, respellKey } from "../../components/config/spelling";
import { isMap, type Options, type Path, valueAt, withValue } from "../../components/config/tree";
import { parseYaml } from "../../components/config/yaml";
import { BUILT_IN } from "../../components/services";
import { ROOT } from "../../components/util/paths";
import { editableStack, stackSource } from "./stack";
import { programArguments, projectText } from "./stack-file";
import { keyFor, writeProjectFile } from "./stack-write";
import { withContent } from "./yaml-edit";
import { withFileLock } from "./file-lock";

/** Changes of a stack's options, in the file that has them. */

export interface Edit {
  /** The stack's file or its `inventory.file`, from the project's folder. */
  readonly file: string;
  readonly before: string;
  readonly after: string;
  /** The options after the change, without secrets. */
  readonly source: Source;
}

/**
 * Prepares a change, and writes nothing.
 *
 * @param value Undefined removes the option.
 */
export function planEdit(stack: string, option: Path, value: unknown): Edit {
  const block = String(option[0]);
  const own = editableStack(stack, block);
  const plain = withoutSecretOptions(own.options);
  const { file } = withFiles(BUILT_IN, plain, ROOT);
  if (file !== undefined && belongsInInventory(option) && valueAt(plain, option) === undefined) {
    const { hosts, ...inventory } = parseYaml(projectText(file), file).value as Options;
    const options = changed({ hosts, inventory }, option, value);
    const content = withValue(options.inventory, ["hosts"], options.hosts);
    return edit(file, content, withFiles(BUILT_IN, plain, ROOT, content));
  }
  const options = changed(own.options, option, value);
  const content =
    options === own.options
      ? own.content
      : withValue(own.content, ["config", keyFor(own, block)], options[block]);
  return edit(own.name, content, withFiles(BUILT_IN, withoutSecretOptions(options), ROOT));
}

/** The same for an option of a host, by its short name. */
export function planHostEdit(
  stack: string,
  host: string,
  option: Path | string,
  value: unknown,
): Edit {
  const hosts = stackSource(stack).raw.hosts as readonly { name: string }[];
  const index = hosts.findIndex(({ name }) => shortName(name) === host);
  if (index < 0) throw new Error(`found no host ${host} to change`);
  return planEdit(stack, ["hosts", index, ...[option].flat()], value);
}

/** Prepares a change and writes it, while no other command does. */
export function applyEdit(plan: () => Edit): Edit {
  return withFileLock(() => {
    const planned = plan();
    if (planned.after !== planned.before)
      writeProjectFile(planned.file, planned.after, planned.before);
    return planned;
  });
}

function belongsInInventory([block, name = "file"]: Path): boolean {
  return block === "hosts" || (block === "inventory" && name !== "file");
}

function edit(file: string, content: unknown, source: Source): Edit {
  const before = projectText(file);
  return { file, before, after: withContent(before, file, content), source };
}

function changed(given: Options, option: Path, value: unknown): Options {
  let options = given;
  let written: Path = [];
  // On the way there, a list may be written as text, and a key with a host's full name.
  for (const key of option) {
    let parent = decoded(valueAt(options, written));
    if (typeof key === "number" && parent && !Array.isArray(parent))
      parent = respellAt(BUILT_IN, written, parent, { mistakes: [], warnings: [] });
    options = withValue(options, written, parent);
    const keys = Object.keys(isMap(parent) ? parent : {});
    written = [...written, keys.find((each) => respellKey(written, each) === key) ?? key];
  }
  if (value !== undefined) return withValue(options, written, value);
  if (valueAt(options, written) === undefined) return given;
  // A map goes with its last option.
  const isOnly = (parent: unknown): boolean => isMap(parent) && Object.keys(parent).length === 1;
  while (written.length > 1 && isOnly(valueAt(options, written.slice(0, -1))))
    written = written.slice(0, -1);
  return withValue(options, written, undefined);
}

/** Sets an option, or says how if the program has it as an argument. */
export function writeOption(
  stack: string,
  option: readonly string[],
  value: string | number | boolean,
): void {
  if (programArguments.has(stack)) {
    console.log(`Set ${option.join(".")} to ${JSON.stringify(value)} in your program.`);
  } else {
    applyEdit(() => planEdit(stack, option, value));
  }
}
