import type { Configuration } from "../config";
import { isBundle, rewired, statesIn } from "./bundle";
import { isLibrary, namedIn, type Texts, textsIn, withScript } from "./shared";
import { pulumi } from "./pulumi";
import { RUNNER, type StepDocument, withoutSudo } from "./document";

/** A stack's state (`pulumi stack export`), as far as the program and the commands read it. */

/** The type of the component `OpenStackCloud`. */
export const CLOUD = "openstack-ha:index:OpenStackCloud";

/** The type of the component `Team`. */
export const TEAM = "openstack-ha:index:Team";

export interface State {
  /** With the steps of each bundle in its place. */
  readonly resources: readonly ResourceState[];
  readonly bundles?: readonly ResourceState[];
  /** The shared texts that its resources name. */
  readonly texts?: Texts;
  readonly pending: readonly Pending[];
}

/** What pulumi had begun when it was killed. */
export interface Pending {
  /** `creating`, `updating` … */
  readonly type: string;
  readonly resource: ResourceState;
}

export interface ResourceState {
  readonly urn: string;
  readonly type: string;
  readonly id?: string;
  readonly custom?: boolean;
  readonly protect?: boolean;
  readonly retainOnDelete?: boolean;
  /** It was replaced, and is still to be deleted. */
  readonly delete?: boolean;
  /** It was deleted, and its replacement is still to be created. */
  readonly pendingReplacement?: boolean;
  readonly inputs?: Inputs;
  readonly outputs?: Inputs;
  readonly parent?: string;
  readonly provider?: string;
  readonly dependencies?: readonly string[];
  readonly propertyDependencies?: Readonly<Record<string, readonly string[] | null>>;
  readonly deletedWith?: string;
  readonly replacementTrigger?: unknown;
  readonly replaceWith?: readonly string[];
  /** Of a step that is no resource: the URN of the bundle that has it. */
  readonly bundle?: string;
}

export type Inputs = Readonly<Record<string, unknown>>;

/** The last part of a URN. */
export function nameOf(urn: string): string {
  return urn.split("::").at(-1) ?? urn;
}

/** A URN without its stack, and without the cloud's component and those above it: what stays when the cloud gets another parent. */
export function withinCloud(urn: string): string {
  return urn
    .replace(/^urn:pulumi:.*?::.*?::/, "")
    .split(`${CLOUD}$`)
    .at(-1)!;
}

/** Whether a resource is the cloud's, and not one that a site's program declares beside it. */
export function isOfCloud({ urn }: Pick<ResourceState, "urn">): boolean {
  return withinCloud(urn).startsWith("openstack-ha:") && !isOfTeam({ urn });
}

/** Whether a resource is a `Team`, or a part of one. */
export function isOfTeam({ urn }: Pick<ResourceState, "urn">): boolean {
  return urn.split(/::|\$/).includes(TEAM);
}

/**
 * What was applied last. It takes no lock, so the program can read it while it runs.
 * @param secrets Decrypt them, which needs the passphrase.
 */
export function readState(stack: string, { secrets = false } = {}): State {
  const text = pulumi([
    "stack",
    "export",
    "--stack",
    stack,
    ...(secrets ? ["--show-secrets"] : []),
  ]);
  const { deployment } = JSON.parse(text, secrets ? unwrapped : undefined) as {
    deployment: { resources?: ResourceState[]; pending_operations?: Pending[] } | null;
  };
  return stateOf(deployment?.resources ?? [], deployment?.pending_operations);
}

/** From the resources as Pulumi lists them. */
export function stateOf(all: readonly ResourceState[], pending: readonly Pending[] = []): State {
  const resources = all.filter((each) => !each.delete);
  const named = new Set(resources.flatMap(({ inputs }) => namedIn(inputs?.stdin)));
  return {
    resources: withoutBundles(resources),
    bundles: resources.filter(isBundle),
    texts: new Map([...textsIn(resources)].filter(([name]) => named.has(name))),
    pending,
  };
}

/** An update that has moved a step into a bundle may have ended before it deleted the step's former resource. */
export function withoutBundles(resources: readonly ResourceState[]): ResourceState[] {
  const texts = textsIn(resources);
  const parts = new Map(
    resources.filter(isBundle).map((each) => [each.urn, statesIn(each, texts)]),
  );
  for (const { urn } of resources.filter(isLibrary)) parts.set(urn, []);
  const bundled = new Set([...parts.values()].flat().map(({ urn }) => nameOf(urn)));
  return resources
    .flatMap((each) => parts.get(each.urn) ?? (bundled.has(nameOf(each.urn)) ? [] : each))
    .map((each) => rewired(withScript(each, texts), parts));
}

/** An exported state wraps each secret. */
function unwrapped(_key: string, value: unknown): unknown {
  return typeof value === "object" && value !== null && "plaintext" in value
    ? JSON.parse(value.plaintext as string)
    : value;
}

/** The document of a step; undefined for any other resource. */
export function documentOf(
  state: Pick<ResourceState, "inputs"> | undefined,
): StepDocument | undefined {
  const inputs = state?.inputs;
  // Pulumi's policies throw for an unknown value: only a step's input is read.
  if (withoutSudo(inputs?.create) !== RUNNER) return undefined;
  const text = inputs!.stdin;
  if (typeof text !== "string" || !text.startsWith("{")) return undefined;
  if (!documents.has(inputs!)) documents.set(inputs!, JSON.parse(text) as StepDocument);
  return documents.get(inputs!);
}

/** A large plan has ten thousand, and its readers ask for each many times. */
const documents = new WeakMap<Inputs, StepDocument>();

/** The configuration that the state holds. That of an earlier release lacks the newer options. */
export function deployedCloud(resources: State["resources"]): Partial<Configuration> | undefined {
  return resources.find(({ type }) => type === CLOUD)?.outputs?.configuration as
    Partial<Configuration> | undefined;
}

/** Where the deployed hosts come from, whatever the stack file says. Undefined without a cloud. */
export function deployedBackend(
  resources: State["resources"],
): Configuration["backend"] | undefined {
  const types = new Set(resources.map(({ type }) => type.toLowerCase()));
  return (["inventory", "libvirt", "lab"] as const).find((backend) =>
    types.has(`openstack-ha:hosts:${backend}`),
  );
}
