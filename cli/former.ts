import * as fs from "node:fs";
import * as path from "node:path";
import { ROOT } from "../components/util/paths";
import { program } from "./program";

/** What operators typed in earlier versions, and what it means today. docs/upgrade.md has this table. */

interface Former {
  /** The first words of the command lines that it applies to. */
  readonly commands: readonly string[];
  readonly was: string;
  readonly now: string;
  /** The environment variable that it reads. */
  readonly variable?: string;
  /** Today's command line, or undefined if this one doesn't use the former spelling. */
  readonly rewrite: (
    command: string,
    args: readonly string[],
    value: string,
  ) => string[] | undefined;
}

export const FORMER: readonly Former[] = [
  {
    commands: ["resume"],
    was: "resume",
    now: "lab resume",
    rewrite: (command, args) => ["lab", command, ...args],
  },
  {
    commands: ["bake", "credentials", "drift", "first-server", "status"],
    was: "STACK",
    now: "--stack STACK",
    // The first word after `drift` can also be a step. With two stacks, the command refuses the word.
    rewrite: (command, [stack = "", ...rest]) =>
      fs.existsSync(path.join(ROOT, `Pulumi.${stack}.yaml`)) &&
      !rest.some((arg) => /^(-s|--stack)/.test(arg))
        ? [command, "--stack", stack, ...rest]
        : undefined,
  },
  verbForFlag("certificate", "--request", "request"),
  verbForFlag("certificate", "--self-signed", "self-sign"),
  flagForVariable(["up", "preview"], "POLICY", "--skip-policies"),
  flagForVariable(["up"], "PRECHECK", "--skip-precheck"),
  flagForVariable(["up"], "FIRST_SERVER", "--skip-first-server"),
  {
    commands: ["up", "preview"],
    was: "--policy-pack-config FILE",
    now: "--skip-policies -- --policy-pack policy --policy-pack-config FILE",
    // The file configures the policy pack, so the pack judges instead of the program.
    rewrite: (command, args) =>
      !args.includes("--") && args.map(flagOf).includes("--policy-pack-config")
        ? withPulumiFlagsLast(command, ["--skip-policies", "--policy-pack", "policy", ...args])
        : undefined,
  },
  {
    commands: ["up", "preview", "destroy"],
    was: "PULUMI_FLAGS",
    now: "-- PULUMI_FLAGS",
    rewrite: withPulumiFlagsLast,
  },
];

/** A command line in today's words. Removes the variables that it has turned into flags from `env`, so that no child warns again. */
export function translate(
  typed: readonly string[],
  env: NodeJS.ProcessEnv,
): { words: readonly string[]; warnings: readonly string[] } {
  let words = typed;
  const warnings: string[] = [];
  for (const { commands, was, now, variable = "", rewrite } of FORMER) {
    const [command = "", ...args] = words;
    const rewritten = commands.includes(command) && rewrite(command, args, env[variable] ?? "");
    if (!rewritten) continue;
    words = rewritten;
    Reflect.deleteProperty(env, variable);
    warnings.push(`warning: ${command}: \`${was}\` is a former spelling. Fix: write \`${now}\``);
  }
  return { words, warnings };
}

function verbForFlag(group: string, flag: string, verb: string): Former {
  return {
    commands: [group],
    was: flag,
    now: verb,
    rewrite: (command, args) => {
      const at = args.map(flagOf).indexOf(flag);
      if (at < 0) return undefined;
      const value = args[at] === flag ? [] : [args[at]!.slice(flag.length + 1)];
      return [command, verb, ...args.toSpliced(at, 1, ...value)];
    },
  };
}

function flagForVariable(commands: readonly string[], variable: string, flag: string): Former {
  return {
    commands,
    was: `${variable}=no`,
    now: flag,
    variable,
    rewrite: (command, args, value) =>
      /^(no|false|off|0)$/i.test(value) ? [command, flag, ...args] : undefined,
  };
}

/** `--target` of `--target=URN`, and `-p` of `-p8`. */
function flagOf(arg: string): string {
  return /^(--[^=]+|-\w)/.exec(arg)?.[0] ?? "";
}

/** Of `up`, `preview` and `destroy` in Pulumi 3.250. Any other flag is a typing mistake, which the command refuses before it begins. */
const PULUMI_FLAGS = new Set(
  `-c -C -d -e -f -j -m -p -Q -r -t -v -x --attach-debugger --color --config --config-file --config-path --continue-on-error --cwd
  --debug --diff --disable-integrity-checking --emoji --exclude --exclude-dependents --exclude-protected --expect-no-changes
  --fully-qualify-stack-names --import-file --json --logflow --logtostderr --memprofilerate --message --neo --non-interactive
  --otel-traces --parallel --plan --policy-pack --policy-pack-config --preview-only --profiling --refresh --remove --replace
  --run-program --save-plan --secrets-provider --show-config --show-full-output --show-policy-remediations --show-reads
  --show-replacement-steps --show-sames --show-secrets --skip-config-validation --skip-plugin-pre-install --skip-preview --strict
  --suppress-outputs --suppress-permalink --suppress-progress --target --target-dependents --target-replace --tracing --urns
  --verbose`.split(/\s+/),
);

/** Moves Pulumi's flags and their values behind `--`. Undefined if there are none. */
function withPulumiFlagsLast(command: string, args: readonly string[]): string[] | undefined {
  if (args.includes("--")) return undefined;
  const { options } = program.commands.find((each) => each.name() === command)!;
  const own: string[] = [];
  const passed: string[] = [];
  let target = own;
  for (const arg of args) {
    const flag = flagOf(arg);
    const isOwn = options.some(({ long, short }) => flag === long || flag === short);
    // A value follows its flag.
    if (flag !== "") target = PULUMI_FLAGS.has(flag) && !isOwn ? passed : own;
    target.push(arg);
  }
  return passed.length > 0 ? [command, ...own, "--", ...passed] : undefined;
}
