import { randomBytes } from "node:crypto";
import { ownOptions, type StackSecrets, type Cloud } from "../../components/config";
import { NAMESPACE } from "../../components/core/paths";
import { pulumi, NO_STACK, type Place } from "../../components/core/pulumi";
import {
  CLOUD,
  isOfCloud,
  readState,
  type ResourceState,
  type State,
} from "../../components/core/state";
import type { Outputs } from "../../components/core/outputs";
import { lostSeed } from "../../components/guards/messages";
import { respell } from "../../components/config/spelling";
import { secureNewCloud } from "../operations/renewal";
import { openStackFile } from "./stack-file";
import { keepingLayout } from "./stack-write";
import { certificateKey, checkPair } from "../../components/guards/certificate";

/** What only Pulumi can read of a stack: its secrets and its state. */

/** The stack's secret options, in clear. */
export function stackSecrets(stack: string): StackSecrets {
  const all = JSON.parse(
    pulumi(["config", "--json", "--show-secrets", "--stack", stack]),
  ) as Record<string, unknown>;
  const own = ownOptions(all, { project: NAMESPACE, stack }, openStackFile(stack).site) as Record<
    string,
    StackEntry
  >;
  const secrets = Object.fromEntries(
    Object.entries(own)
      .filter(([, { secret }]) => secret)
      .map(([name, { objectValue, value }]) => [name, objectValue ?? value]),
  );
  return respell(secrets).options;
}

interface StackEntry {
  readonly value?: string;
  readonly objectValue?: unknown;
  readonly secret: boolean;
}

/** The cloud's outputs, secrets in clear. A site's program need not export them. */
export function stackOutputs(stack: string): Outputs {
  const { resources } = readState(stack, { secrets: true });
  // Version 0.4 had no component, and exported them.
  const outputs = [CLOUD, "pulumi:pulumi:Stack"]
    .map((wanted) => resources.find(({ type }) => type === wanted)?.outputs)
    .find((each) => each?.authUrl !== undefined && each.sshHostKeys !== undefined);
  if (!outputs) throw new Error(`stack ${stack} has no cloud yet. Fix: ./cloud up`);
  return outputs as Outputs;
}

/** What was applied of the cloud last, secrets in clear text. */
export function stackState(stack: string): ResourceState[] {
  return readState(stack, { secrets: true }).resources.filter(isOfCloud);
}

/** The stack's state, without its secrets. Creates the stack on its first use. */
export function ensureStack(stack: string): State {
  try {
    return readState(stack);
  } catch (error) {
    if (!(error as Error).message.includes(NO_STACK)) throw error;
    // To select it would decide which cloud a person's next plain pulumi command changes.
    keepingLayout(stack, () => pulumi(["stack", "init", stack, "--no-select"]));
    return { resources: [], pending: [] };
  }
}

/** Gives a new cloud its seed. */
export function ensureSeed(stack: string, known: readonly unknown[]): void {
  if (stackSecrets(stack).seed !== undefined) return;
  if (known.length > 0) throw new Error(lostSeed(stack));
  secureNewCloud(stack);
  keepingLayout(stack, () => {
    createSeed(stack);
  });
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
