import { stripVTControlCharacters } from "node:util";
import type { ResourceState } from "../components/core/state";

export { documentOf, type Inputs, nameOf, type ResourceState } from "../components/core/state";

/** Pulumi's plans (`pulumi preview --json --show-sames`), as far as the commands read them. */

export interface Plan {
  readonly steps: readonly PlanStep[];
  readonly diagnostics?: readonly Diagnostic[];
}

export interface Diagnostic {
  readonly severity: string;
  readonly message: string;
  readonly urn?: string;
}

export interface PlanStep {
  /** `same`, `create`, `update`, `delete`, `replace`, `create-replacement` … */
  readonly op: string;
  readonly urn: string;
  readonly oldState?: ResourceState;
  readonly newState?: ResourceState;
  /** Top-level inputs that differ. */
  readonly diffReasons?: readonly string[] | null;
  /** Those of them that cannot be changed in place. */
  readonly replaceReasons?: readonly string[] | null;
}

/** In place of a value that is known only after `up` has made something else. */
export const UNKNOWN = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
/** In place of a secret. */
export const BLINDED = "[secret]";

/** Operations that change nothing. Any other one counts as a change, also one that Pulumi adds later. */
export const QUIET: ReadonlySet<string> = new Set(["same", "read", "refresh"]);

/** The engine's steps before and after a `replace`. */
export const REPLACING: ReadonlySet<string> = new Set(["create-replacement", "delete-replaced"]);

/** @throws Error if the text is no plan. */
export function parsePlan(text: string): Plan {
  const plan = read(text);
  if (plan?.steps === undefined && plan?.changeSummary === undefined) {
    throw new Error(`pulumi preview: expected JSON, got ${text.slice(0, 200)}`);
  }
  // Where nothing changes, there are none.
  return { steps: [], ...plan };
}

function read(text: string): (Partial<Plan> & { changeSummary?: unknown }) | null {
  try {
    return JSON.parse(text) as Partial<Plan>;
  } catch {
    return null;
  }
}

/** Why a pulumi failed. With --json its errors are in the plan. */
export function failure({ stdout, stderr }: { stdout: string; stderr: string }): string {
  const errors = (read(stdout)?.diagnostics ?? [])
    .filter(({ severity }) => severity === "error")
    .map(({ message }) => plainMessage(message).replace(/^error: /, ""));
  return errors.join("\n") || plainMessage(stderr) || plainMessage(stdout);
}

/** Without colours, and without the lines of a stack that are in Node.js or in another package. */
export function plainMessage(message: string): string {
  return stripVTControlCharacters(message.replace(/<\{%[^%]*%\}>/g, ""))
    .replace(/^ +at .*(?:\bnode:|\/node_modules\/(?!openstack-ha\/)).*:\d+\)?$\n?/gm, "")
    .trim();
}

/** The host that a resource's name ends with: `base-runner-ctl1`. */
export function hostIn(name: string, hosts: Iterable<string>): string | undefined {
  const found = [...hosts].filter((host) => name.endsWith(`-${host}`));
  return found.sort((a, b) => b.length - a.length)[0];
}
