import { ownOptions, type StackSecrets } from "../../components/config";
import type { ResourceState } from "../../plan/plan";
import { NAMESPACE } from "../../components/core/paths";
import { pulumi } from "./pulumi";

/** What only Pulumi can read of a stack: its secrets and its state. */

/** The stack's secret options, in clear. */
export function stackSecrets(stack: string): StackSecrets {
  const all = JSON.parse(
    pulumi(["config", "--json", "--show-secrets", "--stack", stack]),
  ) as Record<string, unknown>;
  const own = ownOptions(all, { project: NAMESPACE, stack }) as Record<string, StackEntry>;
  return Object.fromEntries(
    Object.entries(own)
      .filter(([, { secret }]) => secret)
      .map(([name, { objectValue, value }]) => [name, objectValue ?? value]),
  );
}

interface StackEntry {
  readonly value?: string;
  readonly objectValue?: unknown;
  readonly secret: boolean;
}

/** The stack's outputs, secrets in clear. */
export function stackOutputs(stack: string): Outputs {
  const outputs = JSON.parse(
    pulumi(["stack", "output", "--json", "--show-secrets", "--stack", stack]),
  ) as Partial<Outputs>;
  if (outputs.authUrl === undefined)
    throw new Error(`stack ${stack} has no cloud yet. Fix: ./cloud up`);
  return outputs as Outputs;
}

/** What was applied last, secrets in clear text. */
export function stackState(stack: string): ResourceState[] {
  const text = pulumi(["stack", "export", "--show-secrets", "--stack", stack]);
  const { deployment } = JSON.parse(text, unwrapped) as {
    deployment: { resources?: ResourceState[] };
  };
  return (deployment.resources ?? []).filter((each) => !each.delete);
}

/** An exported state wraps each secret. */
function unwrapped(_key: string, value: unknown): unknown {
  return typeof value === "object" && value !== null && "plaintext" in value
    ? JSON.parse(value.plaintext as string)
    : value;
}

export interface Outputs {
  readonly authUrl: string;
  /** Certificate of the public APIs' CA, for clients that do not trust it yet. */
  readonly authority?: string;
  readonly adminPassword: string;
  readonly region: string;
  readonly sshPrivateKey: string;
  readonly sshHostKeys: Readonly<Record<string, string>>;
  readonly endpoints: Readonly<Record<string, string>>;
}
