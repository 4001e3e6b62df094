import * as fs from "node:fs";
import * as path from "node:path";
import { parse, stringify } from "yaml";
import type { StackSecrets } from "../../components/config";
import { newestValues } from "../../components/config/first-values";
import { isEncrypted } from "../../components/config/secret-options";
import { decoded } from "../../components/config/spelling";
import type { StackFile } from "../../components/config/stack-file";
import { type Options, type Path, pathsOf, valueAt, withValue } from "../../components/config/tree";
import { NAMESPACE, ROOT } from "../../components/util/paths";
import { pulumi } from "../../components/core/pulumi";
import { deployedCloud, readState, type State } from "../../components/core/state";
import { recordedValues } from "../../components/guards/first-values";
import { hasCloud, seedRecord } from "../../components/guards/seed";
import { refuseOlderState } from "../../components/migration";
import { forThisStack } from "../outcome";
import { unlock } from "./backend";
import { openStackFile, programArguments, projectText } from "./stack-file";
import { keyFor, writeProjectFile } from "./stack-write";
import { temporaryFile, useStackText } from "./stand-in";
import { ENCRYPTION, findState, hasSeed, stackSecrets } from "./state";
import { withContent } from "./yaml-edit";
import { withFileLock } from "./file-lock";

/** Takes from the state what `up` wrote into a stack file that has lost it since, as by `git checkout`. */

interface Recovery {
  /** The stack file as it should be. */
  readonly text: string;
  /** The file as it was. */
  readonly before: string;
  /** The options that differ in it. */
  readonly names: readonly string[];
  /** The file has a seed that this replaces. */
  readonly replacesSeed: boolean;
}

/**
 * Before a command: if the state has a cloud and the file no seed, gets it back. If the state lacks it too, the guards refuse.
 * @param writes False leaves the file as it is. The seed then lasts for this command.
 */
export async function recoverLostSeed(stack: string, writes: boolean): Promise<void> {
  if (hasSeed(stack)) return;
  await unlock(stack);
  const state = findState(stack);
  if (!state || !hasCloud(state)) return;
  if (writes) {
    withFileLock(() => {
      const lost = recovery(stack);
      if (lost) console.error(write(stack, lost));
    });
    return;
  }
  const found = recovery(stack);
  if (!found) return;
  useStackText(found.text);
  console.error(
    forThisStack(
      `warning: ${openStackFile(stack).name} has lost the cloud's seed, so this command takes it from the state. Fix: ./cloud secret recover`,
    ),
  );
}

/** The same on request, also for a file that has another seed. @returns what it did. */
export function recoverSeed(stack: string): string {
  const found = recovery(stack);
  if (found) return write(stack, found);
  throw new Error(
    `the state of ${stack} has no copy of the seed. Fix: restore ${openStackFile(stack).name} from git or a backup (docs/backup.md). If the cloud holds nothing yet, run ./cloud destroy`,
  );
}

function write(stack: string, { before, names, replacesSeed, text }: Recovery): string {
  const { name } = openStackFile(stack);
  if (names.length === 0) return `${name} has the cloud's seed, and lacks nothing.`;
  // It may be the only copy of another cloud's seed.
  const copy = `${name}.${Date.now()}.bak`;
  if (replacesSeed) fs.copyFileSync(path.join(ROOT, name), path.join(ROOT, copy));
  writeProjectFile(name, text, before);
  return `Recovered ${names.join(", ")} from the state into ${name}.${replacesSeed ? ` The former file is ${copy}.` : ""}`;
}

function recovery(stack: string): Recovery | undefined {
  const state = readState(stack, { secrets: true });
  refuseOlderState(stack, state);
  const deployed = seedRecord(state).stackSecrets;
  if (deployed?.seed === undefined) return undefined;
  const file = openStackFile(stack);
  const before = projectText(file.name);
  const present = stackSecrets(stack);
  const movesSeed = present.seed !== deployed.seed;
  const secrets = pathsOf(deployed, (value) => typeof value === "string").filter((option) =>
    ["seed", "nextSeed"].includes(String(option[0]))
      ? movesSeed
      : valueAt(present, option) === undefined && !isEncrypted(file.options[option[0]!]),
  );
  const { config, ...encryption } = encrypted(stack, file, deployed, secrets);
  const changes = [
    ...secrets.map((option): Change => [option, valueAt(config, keyed(option))]),
    ...(programArguments.has(stack) ? [] : lostOptions(file, state, movesSeed)),
  ];
  let content = file.content;
  if (secrets.length > 0)
    for (const key of ENCRYPTION) content = withValue(content, [key], encryption[key]);
  if (movesSeed) content = withOption(file, content, [["nextSeed"], undefined]);
  for (const change of changes) content = withOption(file, content, change);
  return {
    text: withContent(before, file.name, content),
    before,
    names: changes.map(([option]) => option.join(".")),
    replacesSeed: movesSeed && present.seed !== undefined,
  };
}

type Change = readonly [option: Path, value: unknown];

function withOption(file: StackFile, content: Options, [[first, ...rest], value]: Change): Options {
  const block = ["config", keyFor(file, String(first))];
  const before = decoded(valueAt(content, block) ?? file.options[first!]);
  return withValue(content, block, withValue(before, rest, value));
}

function keyed([block, ...rest]: Path): Path {
  return [`${NAMESPACE}:${block!}`, ...rest];
}

/** What the file sets stays, except for the seed's number: it has to go with the seed. */
function lostOptions({ options }: StackFile, state: State, movesSeed: boolean): Change[] {
  const deployed = deployedCloud(state.resources);
  const given = { ...options, lab: decoded(options.lab), security: decoded(options.security) };
  const written = Object.keys({ ...newestValues(), ...recordedValues(state) });
  const differs = (option: Path, usual?: unknown): boolean =>
    (valueAt(given, option) ?? usual) !== (valueAt(deployed, option) ?? usual);
  const [generation, rotation] = [
    ["security", "generation"],
    ["security", "rotation"],
  ];
  return [
    ...written
      .map((name) => name.split("."))
      .filter((option) => valueAt(given, option) === undefined && differs(option)),
    ...(movesSeed && differs(generation, 1) ? [generation] : []),
    ...(movesSeed && differs(rotation) ? [rotation] : []),
  ].map((option) => [option, valueAt(deployed, option)]);
}

/** A stack file of these secrets alone. It has the key of the real file if that encrypts anything, or else the state's. */
function encrypted(
  stack: string,
  { content }: StackFile,
  values: StackSecrets,
  options: readonly Path[],
): Options {
  const keys = pathsOf(content, isEncrypted).length > 0 ? ENCRYPTION : [];
  const file = temporaryFile(stringify(Object.fromEntries(keys.map((key) => [key, content[key]]))));
  for (const option of options)
    pulumi(
      [
        ...["config", "set", "--stack", stack, "--config-file", file],
        ...["--secret", "--path", keyed(option).join(".")],
      ],
      `${valueAt(values, option) as string}\n`,
      { env: { PULUMI_FALLBACK_TO_STATE_SECRETS_MANAGER: "true" } },
    );
  return parse(fs.readFileSync(file, "utf8")) as Options;
}
