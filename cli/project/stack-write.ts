import * as path from "node:path";
import { optionOf, ownOptions } from "../../components/config/namespace";
import { secretOptions } from "../../components/config/schema";
import type { StackFile } from "../../components/config/stack-file";
import { type Options, withValue } from "../../components/config/tree";
import { NAMESPACE, ROOT } from "../../components/util/paths";
import { namesOf, openStackFile, projectText } from "./stack-file";
import { withContent } from "./yaml-edit";
import { withFileLock } from "./file-lock";
import { writeWhole } from "../../components/util/files";
import { readText } from "../../components/config/text-file";
import { parseYaml } from "../../components/config/yaml";
import { temporaryFile } from "./stand-in";
import type { Place } from "../../components/core/pulumi";

/** Writes stack files. */

/** The key below `config` that has an option, or would have it. */
export function keyFor({ content, site }: StackFile, option: string): string {
  const keys = Object.keys(content.config ?? {});
  return keys.find((key) => optionOf(key, site) === option) ?? `${NAMESPACE}:${option}`;
}

/**
 * Replaces a file of the project at once: half a stack file could have lost the seed.
 *
 * @param before The text that the new one was made of. An editor or plain `pulumi` takes no lock, and may have changed it since.
 */
export function writeProjectFile(name: string, text: string, before: string): void {
  withFileLock(() => {
    if (projectText(name) !== before)
      throw new Error(
        `another program has changed ${name} meanwhile, so this command leaves it as it is. Fix: run the command again`,
      );
    writeWhole(path.join(ROOT, name), text);
  });
}

/** Changes all of a stack file's content. It keeps comments and anchors. */
export function changeStackFile(stack: string, change: (file: StackFile) => Options): void {
  withFileLock(() => {
    const file = openStackFile(stack);
    const text = projectText(file.name);
    writeProjectFile(file.name, withContent(text, file.name, change(file)), text);
  });
}

/**
 * Runs `pulumi config set` and its like on a copy of the stack's file, because Pulumi empties a file before it writes.
 *
 * @param action Gets the place for `pulumi`.
 * @param takes What of the copy goes into the file. With `secrets`, the rest stays: Pulumi expands merge keys, and drops some comments.
 */
export function throughCopy(
  stack: string,
  action: (place: Place) => void,
  takes: "all" | "secrets" = "secrets",
): void {
  withFileLock(() => {
    const before = openStackFile(stack);
    const text = projectText(before.name);
    const copy = temporaryFile(text);
    action({ env: { PULUMI_OPTION_CONFIG_FILE: copy } });
    const written = readText(copy);
    const content = parseYaml(written, before.name).value as Options;
    const options = ownOptions((content.config ?? {}) as Options, namesOf(stack), before.site);
    const after = takes === "all" ? written : withLayout(text, before, { content, options });
    writeProjectFile(before.name, after, text);
  });
}

/** Runs `pulumi stack init`, which takes no other file. It keeps the encryption settings that Pulumi wrote, and restores the rest. */
export function keepingLayout(stack: string, action: () => void): void {
  withFileLock(() => {
    const before = openStackFile(stack);
    const text = projectText(before.name);
    let after = text;
    try {
      action();
      after = withLayout(text, before, openStackFile(stack));
    } finally {
      if (projectText(before.name) !== text) writeWhole(path.join(ROOT, before.name), after);
    }
  });
}

/** The text that the file had before Pulumi wrote it, with what Pulumi has added. */
export function withLayout(
  text: string,
  before: StackFile,
  after: Pick<StackFile, "content" | "options">,
): string {
  const config = secretOptions.reduce(
    (all, name) => withValue(all, [keyFor(before, name)], after.options[name]),
    before.content.config,
  );
  return withContent(text, before.name, { ...before.content, ...after.content, config });
}
