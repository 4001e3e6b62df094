import * as fs from "node:fs";
import * as path from "node:path";
import { optionOf } from "../../components/config/namespace";
import { secretOptions } from "../../components/config/schema";
import type { StackFile } from "../../components/config/stack-file";
import { withValue } from "../../components/config/tree";
import { NAMESPACE, ROOT } from "../../components/util/paths";
import { openStackFile, projectText } from "./stack-file";
import { withContent } from "./yaml-edit";

/** Writes stack files. */

/** The key below `config` that has an option, or would have it. */
export function keyFor({ content, site }: StackFile, option: string): string {
  const keys = Object.keys(content.config ?? {});
  return keys.find((key) => optionOf(key, site) === option) ?? `${NAMESPACE}:${option}`;
}

/** Replaces a file of the project at once: half a stack file could have lost the seed. */
export function writeProjectFile(name: string, text: string): void {
  const file = fs.realpathSync(path.join(ROOT, name));
  fs.writeFileSync(`${file}.new`, text, { mode: fs.statSync(file).mode });
  fs.renameSync(`${file}.new`, file);
}

/**
 * Runs Pulumi commands that write the stack's file, such as `stack init` and `config set --secret`. It keeps the secrets and
 * encryption settings that they wrote, and restores the rest: Pulumi expands merge keys, and drops some comments.
 */
export function keepingLayout(stack: string, action: () => void): void {
  const before = openStackFile(stack);
  const text = projectText(before.name);
  try {
    action();
  } finally {
    if (projectText(before.name) !== text)
      writeProjectFile(before.name, withLayout(text, before, openStackFile(stack)));
  }
}

/** The text that the file had before Pulumi wrote it, with what Pulumi has added. */
export function withLayout(text: string, before: StackFile, after: StackFile): string {
  const config = secretOptions.reduce(
    (all, name) => withValue(all, [keyFor(before, name)], after.options[name]),
    before.content.config,
  );
  return withContent(text, before.name, { ...before.content, ...after.content, config });
}
