import * as fs from "node:fs";
import * as path from "node:path";
import {
  type Cloud,
  ConfigError,
  parseSource,
  type StackSecrets,
  withFiles,
} from "../../components/config";
import { BEFORE_THE_RECORD } from "../../components/config/first-values";
import { withoutSecretOptions } from "../../components/config/secret-options";
import { type Options, withValue } from "../../components/config/tree";
import { pulumi } from "../../components/core/pulumi";
import { type Inputs, type Pending, readState, type State } from "../../components/core/state";
import { recordedValues } from "../../components/guards/first-values";
import { keptSecrets, seedFingerprints, seedRecord } from "../../components/guards/seed";
import { migrateOptions } from "../../components/migration/options";
import { mayComeFrom } from "../../components/migration/seed";
import { type Deployment, isOlder, migrateState } from "../../components/migration/state";
import { BUILT_IN } from "../../components/services";
import { writePrivate } from "../../components/util/files";
import { cloudFolder, ROOT } from "../../components/util/paths";
import { withFileLock } from "../project/file-lock";
import type { Stack } from "../project/open";
import { namesOf, projectText, rawOptions } from "../project/stack-file";
import { keyFor, writeProjectFile } from "../project/stack-write";
import { temporaryFile } from "../project/stand-in";
import { ifStackExists, stackSecrets } from "../project/state";
import { withContent } from "../project/yaml-edit";

/** Reads and writes what components/migration converts. */

export interface Migration {
  readonly file: { readonly name: string; readonly before: string; readonly after: string };
  readonly optionLines: readonly string[];
  /** As `pulumi stack export` writes it. Undefined if it has today's form. */
  readonly state?: { readonly before: string; readonly after: string };
  readonly stateLines: readonly string[];
}

/** Changes nothing. */
export function planMigration(stack: Stack): Migration {
  const found = ifStackExists(() => readState(stack.name));
  const { cloud, lines, options } = todaysOptions(stack, found);
  const file = stack.file();
  const before = projectText(file.name);
  let { content } = file;
  if (!stack.isInCode)
    for (const name of Object.keys({ ...file.options, ...options }))
      if (options[name] !== file.options[name])
        content = withValue(content, ["config", keyFor(file, name)], options[name]);
  const after = content === file.content ? before : withContent(before, file.name, content);
  return {
    file: { name: file.name, before, after },
    optionLines: lines,
    ...(found && isOlder(found) ? todaysState(stack, cloud, found) : { stateLines: [] }),
  };
}

function todaysOptions(
  stack: Stack,
  state: State | undefined,
): { cloud: Cloud; lines: readonly string[]; options: Options } {
  const names = namesOf(stack.name);
  const given = rawOptions(stack.name).options;
  const source = (options: Options): ReturnType<typeof withFiles> =>
    withFiles(BUILT_IN, withoutSecretOptions(options), ROOT);
  const { hosts = [] } = source(given).raw as { hosts?: readonly { roles?: readonly string[] }[] };
  const recorded = state && recordedValues(state);
  const { lines, mistakes, options } = migrateOptions(
    given,
    hosts.some(({ roles }) => roles?.includes("compute")),
    recorded && Object.keys(recorded).length === 0 ? BEFORE_THE_RECORD : {},
  );
  if (mistakes.length > 0) throw new ConfigError(names, mistakes);
  const cloud = parseSource({ ...source(options), firstValues: recorded ?? {} }, names);
  return { cloud, lines, options };
}

/** Version 0.4 moved what a killed Pulumi had begun from the state to this file. */
const leftoversFile = (stack: Stack): string =>
  path.join(cloudFolder(stack.name), "leftovers.json");

function todaysState(
  stack: Stack,
  cloud: Cloud,
  state: State,
): Pick<Migration, "state" | "stateLines"> {
  const before = pulumi(["stack", "export", "--stack", stack.name]);
  const exported = JSON.parse(before) as { deployment: Deployment };
  const noted = fs.existsSync(leftoversFile(stack))
    ? (JSON.parse(fs.readFileSync(leftoversFile(stack), "utf8")) as Pending[])
    : [];
  const pending = [...(exported.deployment.pending_operations ?? []), ...noted];
  const { deployment, lines } = migrateState(
    { ...exported.deployment, pending_operations: pending },
    seedRecord(state).seedFingerprints ? {} : recordOfSeed(cloud, deployedSecrets(stack, cloud)),
  );
  const after = JSON.stringify({ ...exported, deployment });
  return { state: { before, after }, stateLines: lines };
}

/** Pulumi's mark of a secret. An import encrypts it. */
const SECRET = { "4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270" };

function recordOfSeed(cloud: Cloud, secrets: StackSecrets): Inputs {
  return {
    seedFingerprints: seedFingerprints(cloud, secrets),
    keptSecrets: keptSecrets(cloud, secrets),
    stackSecrets: { ...SECRET, plaintext: JSON.stringify(secrets) },
  };
}

/** The stack file's secrets, or those that it has lost. */
function deployedSecrets(stack: Stack, cloud: Cloud): StackSecrets {
  const { resources } = readState(stack.name, { secrets: true });
  for (const read of [() => stack.secrets(), () => lastConfigured(stack)]) {
    const secrets = read();
    if (mayComeFrom(cloud, secrets, resources)) return secrets;
  }
  throw new Error(
    `neither ${stack.file().name} nor Pulumi's history has the seed of this cloud. Fix: restore the file from git or a backup. If the cloud holds nothing yet, run ./cloud pulumi destroy`,
  );
}

/** Pulumi keeps the configuration of the last update that ended, even of a refused one. */
function lastConfigured(stack: Stack): StackSecrets {
  const file = temporaryFile("{}\n");
  try {
    pulumi(["config", "refresh", "--force", "--stack", stack.name, "--config-file", file]);
  } catch (error) {
    if ((error as Error).message.includes("no previous deployment")) return {};
    throw error;
  }
  return stackSecrets(stack.name, file);
}

/** If it is interrupted, the next migration does the rest. @returns the folder with the copies. */
export function applyMigration(stack: Stack, { file, state }: Migration): string {
  const copies = path.join(cloudFolder(stack.name), `before-migrate-${Date.now()}`);
  fs.mkdirSync(copies, { recursive: true, mode: 0o700 });
  writePrivate(path.join(copies, path.basename(file.name)), file.before);
  if (state) writePrivate(path.join(copies, "state.json"), state.before);
  if (state && pulumi(["stack", "export", "--stack", stack.name]) !== state.before)
    throw new Error("the state has changed meanwhile. Fix: run the command again");
  if (file.after !== file.before)
    withFileLock(() => {
      writeProjectFile(file.name, file.after, file.before);
    });
  if (state) {
    pulumi(["stack", "import", "--stack", stack.name], state.after);
    fs.rmSync(leftoversFile(stack), { force: true });
  }
  return copies;
}
