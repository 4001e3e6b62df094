import { randomBytes } from "node:crypto";
import { ownOptions, type StackSecrets, type Cloud } from "../../components/config";
import type { Outputs } from "../../components/core/outputs";
import { BUILT_IN } from "../../components/services";
import { NAMESPACE } from "../../components/util/paths";
import { pulumi, NO_STACK, type Place, qualified } from "../../components/core/pulumi";
import {
  CLOUD,
  isOfCloud,
  readState,
  type ResourceState,
  type State,
} from "../../components/core/state";
import { lostSeed } from "../../components/guards/messages";
import { hasCloud, seedRefusals } from "../../components/guards/seed";
import { refuseOlderState } from "../../components/migration";
import { isEncrypted } from "../../components/config/secret-options";
import { pathsOf } from "../../components/config/tree";
import { respell } from "../../components/config/spelling";
import { secureNewCloud } from "./new-cloud";
import { backendName } from "./backend";
import { useToolchain } from "./environment";
import { cloudBeforeTls } from "./stack";
import { openStackFile, projectText, stackFile } from "./stack-file";
import { endStandIns, useEmptyState, useStackText } from "./stand-in";
import { keepingLayout, throughCopy } from "./stack-write";
import { certificateKey, checkPair } from "../../components/guards/certificate";
import { withFileLock } from "./file-lock";

/** What only Pulumi can read of a stack: its secrets and its state. */

/** The lines of a stack file that name its key. With Pulumi Cloud's own encryption, it has none. */
export const ENCRYPTION = ["encryptionsalt", "secretsprovider", "encryptedkey"] as const;

const EMPTY: State = { resources: [], pending: [] };

/** The secret options in the stack's file, or in another one, in clear. */
export function stackSecrets(stack: string, file?: string): StackSecrets {
  const flags = ["--stack", stack, ...(file === undefined ? [] : ["--config-file", file])];
  const read = (): string => pulumi(["config", "--json", "--show-secrets", ...flags]);
  let text = ifStackExists(read);
  if (text === undefined) {
    standInFor(stack);
    text = read();
  }
  const all = JSON.parse(text) as Record<string, unknown>;
  const own = ownOptions(all, { project: NAMESPACE, stack }, openStackFile(stack).site) as Record<
    string,
    StackEntry
  >;
  const secrets = Object.fromEntries(
    Object.entries(own)
      .filter(([, { secret }]) => secret)
      .map(([name, { objectValue, value }]) => [name, objectValue ?? value]),
  );
  return respell(BUILT_IN, secrets).options;
}

interface StackEntry {
  readonly value?: string;
  readonly objectValue?: unknown;
  readonly secret: boolean;
}

/** The cloud's outputs, secrets in clear. A site's program need not export them. */
export function stackOutputs(stack: string): Outputs {
  const { resources } = findState(stack, { secrets: true }) ?? EMPTY;
  const { outputs } = resources.find(({ type }) => type === CLOUD) ?? {};
  if (outputs?.authUrl === undefined || outputs.sshHostKeys === undefined) throw noCloud(stack);
  return outputs as Outputs;
}

/** What was applied of the cloud last, secrets in clear text. */
export function stackState(stack: string): ResourceState[] {
  const state = findState(stack, { secrets: true });
  if (!state) throw noCloud(stack);
  return state.resources.filter(isOfCloud);
}

export function noCloud(stack: string): Error {
  return new Error(
    `stack ${qualified(stack)} has no cloud yet in ${backendName()}. Fix: ./cloud up. If it has one elsewhere, see docs/state.md`,
  );
}

/** Undefined if Pulumi's backend has no such stack. @throws Error if the state needs `./cloud migrate`. */
export function findState(stack: string, options?: { secrets: boolean }): State | undefined {
  const state = ifStackExists(() => readState(stack, options));
  if (state) refuseOlderState(stack, state);
  return state;
}

export function ifStackExists<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if ((error as Error).message.includes(NO_STACK)) return undefined;
    throw error;
  }
}

/** The stack's state, without its secrets. Afterwards Pulumi can read and preview the stack, and creates nothing by that. */
export function viewState(stack: string): State {
  const state = findState(stack);
  if (!state) standInFor(stack);
  if (!namesKey(stack) && process.env.PULUMI_OPTION_CONFIG_FILE === undefined)
    useStackText(projectText(openStackFile(stack).name));
  return state ?? EMPTY;
}

function namesKey(stack: string): boolean {
  const { content } = openStackFile(stack);
  return ENCRYPTION.some((key) => key in content);
}

function standInFor(stack: string): void {
  const { content, name, options } = openStackFile(stack);
  // Only the stack itself can decrypt these, or open the environment.
  if (!namesKey(stack) && (pathsOf(content, isEncrypted).length > 0 || content.environment))
    throw new Error(
      `${name} needs its stack, but ${backendName()} has no stack ${qualified(stack)}. Fix: see docs/state.md`,
    );
  if (options.seed !== undefined) console.error(`warning: ${missingStack(stack)}`);
  useEmptyState(stack, namesKey(stack));
}

export function missingStack(stack: string): string {
  return `${openStackFile(stack).name} has a seed, but ${backendName()} has no stack ${qualified(stack)}. If its cloud exists, the state is elsewhere: see docs/state.md`;
}

/** A Pulumi environment can set it, too. */
export function hasSeed(stack: string): boolean {
  const { content, options } = openStackFile(stack);
  if ((options.seed ?? undefined) !== undefined) return true;
  return (
    content.environment !== undefined &&
    findState(stack) !== undefined &&
    stackSecrets(stack).seed !== undefined
  );
}

/**
 * Before Pulumi writes to the stack's file: creates a new stack. A file with a seed may belong to a cloud whose state is elsewhere, so
 * it gets a temporary one.
 */
export function ensureStack(stack: string): State {
  endStandIns();
  return withFileLock(() => {
    const state = findState(stack);
    if (state) return state;
    if (hasSeed(stack)) standInFor(stack);
    else createStack(stack);
    return EMPTY;
  });
}

/** The backend's folder and the passphrase, unless the person has chosen others. */
function createDefaults(stack: string): void {
  useToolchain(stackFile(stack)[`${NAMESPACE}:backend`], { creates: true });
}

export function createStack(stack: string): void {
  endStandIns();
  createDefaults(stack);
  const { secretsprovider } = openStackFile(stack).content as { secretsprovider?: string };
  // Without it, Pulumi would replace the file's key service by a passphrase.
  const provider = secretsprovider === undefined ? [] : ["--secrets-provider", secretsprovider];
  keepingLayout(stack, () =>
    // To select it would decide which cloud a person's next plain pulumi command changes.
    pulumi(["stack", "init", "--stack", stack, "--no-select", ...provider]),
  );
}

/**
 * Gives a new cloud its seed.
 * @throws Error if the state has a cloud, and the file has lost that cloud's seed.
 */
export function ensureSeed(stack: string, state: State): void {
  if (stackSecrets(stack).seed !== undefined) return;
  if (hasCloud(state)) throw new Error(lostSeed(stack));
  withFileLock(() => {
    // Another command has been quicker.
    if (hasSeed(stack)) return;
    ensureStack(stack);
    if (!namesKey(stack)) createDefaults(stack);
    secureNewCloud(stack);
    throughCopy(stack, (place) => {
      createSeed(stack, place);
    });
    console.error(`wrote a new seed into ${openStackFile(stack).name}`);
  });
}

/** The stack's secrets, for a command that derives something from them. @throws Error if they are not the deployed cloud's. */
export function checkedSecrets(stack: string, state: State): StackSecrets {
  const secrets = stackSecrets(stack);
  const [refusal] = seedRefusals(cloudBeforeTls(stack).cloud, secrets, state);
  if (refusal) throw new Error(refusal);
  return secrets;
}

export function createSeed(stack: string, place?: Place, option = "seed"): void {
  const seed = randomBytes(48).toString("base64");
  pulumi(["config", "set", "--stack", stack, "--secret", `${NAMESPACE}:${option}`], seed, place);
}

/** The program compares certificate and key only in an update. A command has the stack's own secrets, so it can say so earlier. */
export function checkCertificate(cloud: Cloud): void {
  // Reading secrets needs the passphrase or a key service, so do it only for TLS.
  if (cloud.tls !== undefined) checkPair(cloud, certificateKey(cloud, stackSecrets(cloud.stack)));
}
