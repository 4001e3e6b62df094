import { spawnSync } from "node:child_process";
import {
  clearParts,
  type Cloud,
  exposed,
  isSecretOption,
  ownOptions,
  parseSource,
  secretOptions,
  type Source,
  withFiles,
} from "../../components/config";
import type { ResourceState } from "../../plan/plan";
import { stackFile } from "./stack-file";
import { ROOT } from "../../components/core/paths";

/** What the tools for people know of a stack: its configuration, its outputs, and where its files are. */

export const PROJECT = "openstack-ha";

/** The stack's configuration, by the same door as the program's. */
export function stackCloud(stack: string): Cloud {
  return parseSource(stackSource(stack), { project: PROJECT, stack });
}

/** The same while `tls.certificate` doesn't exist yet, and the name that it will have. */
export function cloudBeforeTls(stack: string): { cloud: Cloud; name: string } {
  const source = stackSource(stack);
  const { tls, ...raw } = source.raw as { readonly tls?: { readonly name?: string } };
  const cloud = parseSource({ ...source, raw }, { project: PROJECT, stack });
  return { cloud, name: tls?.name ?? cloud.vips.public };
}

/**
 * The stack's options as its file has them, without secrets: only a passphrase reads those, and they decide nothing of the plan.
 *
 * @throws ConfigError naming the secrets that are there in clear text.
 */
export function stackSource(stack: string): Source {
  const names = { project: PROJECT, stack };
  const raw = ownOptions(stackFile(stack), names);
  const inClear = secretOptions.flatMap((option) => clearParts(raw[option], option));
  if (inClear.length > 0) throw exposed(names, inClear);
  // The program refuses other encrypted options, and says why.
  const plain = Object.entries(raw).filter(
    ([name, value]) =>
      !isSecretOption(name) && (value as { secure?: string } | null)?.secure === undefined,
  );
  return withFiles(Object.fromEntries(plain), ROOT);
}

/** The stack's secret options, in clear. */
export function stackSecrets(stack: string): StackSecrets {
  const all = JSON.parse(
    pulumi(["config", "--json", "--show-secrets", "--stack", stack]),
  ) as Record<string, unknown>;
  const own = ownOptions(all, { project: PROJECT, stack }) as Record<string, StackEntry>;
  return Object.fromEntries(
    Object.entries(own)
      .filter(([, { secret }]) => secret)
      .map(([name, { objectValue, value }]) => [name, objectValue ?? value]),
  );
}

export interface StackSecrets {
  readonly seed?: string;
  readonly sshPrivateKey?: string;
  readonly tlsPrivateKey?: string;
  readonly secrets?: Readonly<Record<string, string>>;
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

/** What a pulumi command prints; what it complains of goes to this process's own errors. */
export function pulumi(args: readonly string[], input = ""): string {
  const { status, stdout, error } = spawnSync("pulumi", args, {
    cwd: ROOT,
    encoding: "utf8",
    input,
    // A state has some megabytes.
    maxBuffer: 1 << 28,
    stdio: ["pipe", "pipe", "inherit"],
  });
  if (error) throw error;
  if (status !== 0)
    throw new Error(
      `pulumi ${args[0]} failed: see the error above. Fix: if the stack is new, run ./cloud up`,
    );
  return stdout;
}
