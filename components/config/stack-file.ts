import * as fs from "node:fs";
import * as path from "node:path";
import * as yaml from "yaml";
import type { Catalogue } from "./catalogue";
import type { Names } from "./cloud";
import { ConfigError, type Mistake } from "./errors";
import { isOptionName, optionOf, ownOptions, type Site } from "./namespace";
import { isMap, type Options } from "./tree";
import { readText, Unreadable } from "./text-file";
import { parseYaml, type YamlFile } from "./yaml";
import { NAMESPACE } from "../util/paths";

/** The one reader of stack files, for the CLI and the program. */

/** What counts here of Pulumi.yaml. */
interface ProjectFile {
  readonly name: string;
  readonly stackConfigDir?: string;
  readonly config?: Options | null;
}

export interface StackFile {
  /** Its path from the project's folder. */
  readonly name: string;
  readonly site: Site;
  /** All of it. */
  readonly content: Options;
  /** The cloud's options as they are written, with those that Pulumi.yaml sets for all stacks. Secrets are encrypted. */
  readonly options: Options;
  /** Options outside of `config`. Pulumi ignores them, and deletes them when it writes the file. */
  readonly strays: readonly Mistake[];
}

function projectFile(folder: string): ProjectFile {
  const name = "Pulumi.yaml";
  const file = path.join(folder, name);
  const value = fs.existsSync(file) ? parseYaml(readText(file, name), name).value : undefined;
  return { name: NAMESPACE, ...(isMap(value) ? value : {}) };
}

/** Its path from the project's folder. */
export function stackFileName(folder: string, stack: string): string {
  return path.join(projectFile(folder).stackConfigDir ?? "", `Pulumi.${stack}.yaml`);
}

/**
 * @returns Undefined if there is no such file.
 * @throws ConfigError if it can't be read.
 */
export function readStackFile(
  catalogue: Catalogue,
  folder: string,
  names: Names,
  inCode = false,
): StackFile | undefined {
  const name = stackFileName(folder, names.stack);
  const file = path.join(folder, name);
  if (!fs.existsSync(file)) return undefined;
  try {
    const parsed = parseYaml(readText(file, name), name);
    const content = parsed.value ?? {};
    const config = isMap(content) ? (content.config ?? {}) : undefined;
    if (!isMap(content) || !isMap(config))
      throw new Unreadable(
        name,
        "expected a map of options below `config:`",
        "see docs/configure.md",
      );
    const project = projectFile(folder);
    const site = { catalogue, project: project.name, inCode };
    const options = {
      ...ownOptions(defaultsOf(project), names, site),
      ...ownOptions(config, names, site),
    };
    return { name, site, content, options, strays: straysOf(parsed, site) };
  } catch (error) {
    throw error instanceof Unreadable ? new ConfigError(names, [error.mistake]) : error;
  }
}

function defaultsOf({ config }: ProjectFile): Options {
  return Object.fromEntries(
    Object.entries(config ?? {}).map(([key, each]) => [
      key,
      isMap(each) ? (each.value ?? each.default) : each,
    ]),
  );
}

function straysOf({ document: { contents }, placeOf }: YamlFile, site: Site): Mistake[] {
  return (yaml.isMap(contents) ? contents.items : []).flatMap(({ key, value }) => {
    const name = String(key);
    // A block with an anchor is there for its aliases.
    const isBare =
      name !== "config" && isOptionName(site, name) && !(value as yaml.Node | null)?.anchor;
    if (optionOf(name, site) === undefined || !(isBare || name.includes(":"))) return [];
    const what = "it is outside of `config`, where Pulumi ignores it";
    return [{ place: placeOf(key), path: name, what, fix: "indent it below `config:`" }];
  });
}

/** For a stack without any option. */
export function emptyFile({ name, content }: StackFile): Mistake {
  return {
    place: name,
    path: "",
    what:
      Object.keys(content).length === 0
        ? "the file is empty"
        : "the file sets no option of the cloud",
    fix: `below \`config:\`, set ${NAMESPACE}:networks, ${NAMESPACE}:vips and ${NAMESPACE}:hosts`,
  };
}
