import { RUNNER, sortedJson, type StepDocument, withoutSudo } from "./document";
import { type Texts, wholeDocument } from "./shared";
import type { ResourceState } from "./state";

/**
 * A bundle is one resource with several steps of a host (docs/decisions/0057). Its input is the list of their documents. Reports, guards
 * and drift see each step as if it were a resource. Without Pulumi.
 */

/** `prepare` has the steps that need no other host, and `apply` the rest. `site` has those of extensions, for which no other waits. */
export const BUNDLE_KINDS = ["prepare", "apply", "site"] as const;
export type BundleKind = (typeof BUNDLE_KINDS)[number];

/** The component that all bundles belong to. */
export const BUNDLES = "steps";

export const bundleName = (kind: BundleKind, host: string): string => `${BUNDLES}-${kind}-${host}`;

/** @param steps `run` is above 1 for a step that had to be repeated. */
export function bundleText(steps: readonly { document: StepDocument; run: number }[]): string {
  return sortedJson(steps.map(({ document, run }) => ({ ...document, ...(run > 1 && { run }) })));
}

/** The command that runs only these steps of a bundle, each named `SERVICE-STAGE`. */
export const only = (command: string, steps: readonly string[]): string =>
  `${command} --only=${steps.join()}`;

/** The command of a step that has to run again with the same input. The host's shell drops the comment. */
export const repeated = (command: string, run: number): string =>
  `${command} # run ${run}, after an unfinished update`;

export function isBundle(state: Pick<ResourceState, "inputs"> | undefined): boolean {
  // Pulumi's policies throw for an unknown value: only a step's input is read.
  if (withoutSudo(state?.inputs?.create) !== RUNNER) return false;
  const text = state?.inputs?.stdin;
  return typeof text === "string" && text.startsWith("[\n");
}

/**
 * A bundle's steps in their order, each as if it were a resource. It waits for what the bundle waits for, and for the steps before it.
 * One whose shared text is lost is left out, so the next update runs it.
 */
export function statesIn(bundle: ResourceState | undefined, texts: Texts): ResourceState[] {
  if (!bundle) return [];
  const { stdin, ...common }: Record<string, unknown> = bundle.inputs!;
  // It names the steps that ran last.
  delete common.update;
  const documents = (JSON.parse(stdin as string) as (StepDocument & { run?: number })[]).flatMap(
    (each) => wholeDocument(each, texts) ?? [],
  );
  const renamed = (urn = "", name: string): string => urn.slice(0, urn.lastIndexOf(":") + 1) + name;
  const urns = documents.map(({ step: { host, service, stage } }) =>
    renamed(bundle.urn, `${service}-${stage}-${host}`),
  );
  return documents.map(({ run, ...document }, i) => ({
    ...bundle,
    urn: urns[i]!,
    bundle: bundle.urn,
    parent: renamed(bundle.parent, document.step.service),
    inputs: {
      ...common,
      stdin: sortedJson(document),
      ...(run && { update: repeated(common.create as string, run) }),
    },
    outputs: {},
    dependencies: [...(bundle.dependencies ?? []), ...urns.slice(0, i)],
  }));
}

/** What waits for a bundle waits for its steps. @param parts The steps of each bundle, by its URN. */
export function rewired(
  state: ResourceState,
  parts: ReadonlyMap<string, readonly ResourceState[]>,
): ResourceState {
  const { dependencies } = state;
  if (!dependencies?.some((urn) => parts.has(urn))) return state;
  const waits = dependencies.flatMap((urn) => parts.get(urn)?.map((each) => each.urn) ?? urn);
  return { ...state, dependencies: waits };
}
