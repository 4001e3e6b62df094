import { ConfigError, isSecretOption, type Source, withFiles } from "../../../components/config";
import { formatPath, type Mistake } from "../../../components/config/errors";
import { withoutSecretOptions } from "../../../components/config/secret-options";
import { type Path, withValue } from "../../../components/config/tree";
import { BUILT_IN } from "../../../components/services";
import { ROOT } from "../../../components/util/paths";
import { pulumi } from "../../../components/core/pulumi";
import type { Stack } from "../../project/open";
import { editableStack } from "../../project/stack";
import { applyEdit } from "../../project/stack-edit";
import { keyFor, throughCopy } from "../../project/stack-write";
import { ensureStack } from "../../project/state";
import { checked } from "./check";
import { refuseUnknown } from "./option-path";
import { askValue, typedValue } from "./value";
import { rawOptions } from "../../project/stack-file";

/** `config set` and `config unset`: check first, then write. */

export async function setOption(
  stack: Stack,
  option: Path,
  given?: string,
  secret = false,
): Promise<void> {
  const current = currentSource(stack);
  refuseUnknown(option, current);
  const isSecret = isSecretOption(String(option[0]));
  if (secret && !isSecret)
    throw new Error(
      `${formatPath(option)}: only seed, secrets and private keys are kept secret. Fix: leave out --secret`,
    );
  const text = given ?? (await askValue(isSecret));
  if (text === "" && option[0] !== "config")
    throw new Error(
      `${formatPath(option)}: expected a value, got none. Fix: give one, or use ./cloud config unset`,
    );
  if (isSecret) {
    setSecret(stack, option, text);
    return;
  }
  applyEdit(() => {
    const edit = stack.planEdit(option, typedValue(current.catalogue, option, text));
    review(stack, edit.source, (mistake) => isAbout(mistake, option));
    return edit;
  });
}

export function unsetOption(stack: Stack, option: Path): void {
  const name = formatPath(option);
  if (name === "seed")
    throw new Error(
      "seed: all passwords and keys of the cloud are derived from it. Fix: if the stack has no cloud, delete it in an editor",
    );
  applyEdit(() => {
    const edit = stack.planEdit(option, undefined);
    if (edit.before === edit.after) {
      refuseUnknown(option, edit.source);
      console.error(`${edit.file} doesn't set ${name}`);
    } else
      review(
        stack,
        edit.source,
        ({ path, what }) => path === name && what.startsWith("is missing"),
      );
    return edit;
  });
}

function setSecret(stack: Stack, option: Path, text: string): void {
  const [block = "", ...rest] = option.map(String);
  const key = keyFor(editableStack(stack.name, block), block);
  const options = withValue(withoutSecretOptions(rawOptions(stack.name).options), option, text);
  review(stack, withFiles(BUILT_IN, options, ROOT), (mistake) => isAbout(mistake, option));
  // The first command on a new stack can be this one.
  ensureStack(stack.name);
  throughCopy(stack.name, (place) => {
    pulumi(
      ["config", "set", "--stack", stack.name, "--secret", "--path", [key, ...rest].join(".")],
      `${text}\n`,
      place,
    );
  });
}

/** Also if it has mistakes: the change may be what corrects them. */
function currentSource(stack: Stack): Source {
  return withFiles(BUILT_IN, withoutSecretOptions(rawOptions(stack.name).options), ROOT);
}

function isAbout({ path, unfinished }: Mistake, option: Path): boolean {
  const name = formatPath(option);
  const isItsFile = option[0] === "config" && path === `config["${String(option[1])}"]`;
  return (
    !unfinished &&
    (isItsFile || path === name || path.startsWith(`${name}.`) || path.startsWith(`${name}[`))
  );
}

/** Refuses mistakes of the changed option. Others are warnings, because a change of several options takes several commands. */
function review(stack: Stack, source: Source, refuses: (mistake: Mistake) => boolean): void {
  const result = checked(stack, () => source);
  if (!(result instanceof ConfigError)) {
    for (const line of result.warnings) console.error(`warning: ${line}`);
    return;
  }
  const refused = result.lines.filter((_, i) => source.unreadable ?? refuses(result.mistakes[i]!));
  if (refused.length > 0) throw new Error(`${refused.join("\n")}\nNothing was changed.`);
  for (const line of result.lines) console.error(`warning: still to correct: ${line}`);
}
