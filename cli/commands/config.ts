import { stringify } from "yaml";
import { ConfigError, configurationOf, isSecretOption } from "../../components/config";
import { formatPath } from "../../components/config/errors";
import { setOption, unsetOption } from "../operations/config/change";
import { checkedFiles, verdictOf } from "../operations/config/check";
import { optionPath } from "../operations/config/option-path";
import { FOUND_PROBLEM } from "../outcome";
import { enter } from "../project/environment";
import type { Stack } from "../project/open";
import { recoverLostSeed } from "../project/recovery";
import { keyFor, throughCopy } from "../project/stack-write";
import { ensureStack } from "../project/state";
import { pulumi, showPulumi } from "../../components/core/pulumi";
import { askValue } from "../operations/config/value";

interface Options {
  readonly json?: boolean;
  readonly secret?: boolean;
}

type Verb = "check" | "get" | "set" | "unset";

/** Sets Pulumi up only for what needs it: `get`, secrets, and keys of other namespaces. */
export async function run(
  stack: Stack,
  options: Options,
  verb: Verb,
  name?: string,
  value?: string,
): Promise<number> {
  if (verb === "check") return check(stack, options);
  const option = name === undefined ? undefined : optionPath(stack, name);
  const block = String(option?.[0]);
  const needsPulumi = !option || verb === "get" || (verb === "set" && isSecretOption(block));
  if (needsPulumi && !(await enter(stack.name, "config"))) return Number(process.exitCode);
  // `get` shows the file as it is, and a seed that is set needs no other.
  if (needsPulumi && verb !== "get" && block !== "seed") await recoverLostSeed(stack.name, true);
  if (verb === "get") {
    const key = option
      ? keyFor(stack.file(), block) + formatPath(option).slice(block.length)
      : name;
    return get(stack, options, key);
  }
  if (!option) {
    const given = verb === "set" ? (value ?? (await askValue(options.secret ?? false))) : undefined;
    changeOther(stack, options, name!, given);
  } else if (verb === "set") await setOption(stack, option, value, options.secret);
  else unsetOption(stack, option);
  return 0;
}

function check(stack: Stack, { json }: Options): number {
  const result = checkedFiles(stack);
  if (result instanceof ConfigError) {
    if (json)
      console.log(
        JSON.stringify({ errors: result.lines, warnings: [], configuration: null }, null, 2),
      );
    else console.error(`error: ${result.message}`);
    return FOUND_PROBLEM;
  }
  const { errors, warnings: advice } = verdictOf(result.cloud);
  const warnings = [...result.warnings, ...advice];
  const configuration = configurationOf(result.cloud);
  if (json) {
    console.log(JSON.stringify({ errors, warnings, configuration }, null, 2));
  } else {
    // A thousand lines of defaults would hide the errors.
    if (errors.length === 0)
      process.stdout.write(
        stringify(configuration, { aliasDuplicateObjects: false, lineWidth: 0 }),
      );
    for (const line of warnings) console.error(`warning: ${line}`);
    if (errors.length > 0) console.error(["error: up refuses this stack:", ...errors].join("\n"));
  }
  return errors.length > 0 ? FOUND_PROBLEM : 0;
}

function get(stack: Stack, { json }: Options, key?: string): Promise<number> {
  // The first command on a new stack can be this one.
  stack.viewState();
  const flags = ["--stack", stack.name, ...(json ? ["--json"] : [])];
  return showPulumi(
    key === undefined ? ["config", ...flags] : ["config", "get", ...flags, "--path", "--", key],
  );
}

/** A key of another namespace, such as that of the site's program. Without a value, it is removed. */
function changeOther(stack: Stack, { secret }: Options, key: string, value?: string): void {
  ensureStack(stack.name);
  const flags = ["--stack", stack.name, ...(secret ? ["--secret"] : [])];
  // Pulumi takes whole numbers for numbers, and decimals for text.
  if (!secret && /^-?\d+\.\d+$/.test(value ?? "")) flags.push("--type", "float");
  const args = ["config", value === undefined ? "rm" : "set", ...flags, "--path", "--", key];
  const input = value === undefined ? "" : `${value}\n`;
  throughCopy(stack.name, (place) => void pulumi(args, input, place), "all");
}
