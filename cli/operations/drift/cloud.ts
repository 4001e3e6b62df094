import { sortedJson } from "../../../components/core/document";
import {
  BLINDED,
  failure,
  nameOf,
  parsePlan,
  type Plan,
  QUIET,
  type ResourceState,
} from "../../../plan/plan";
import { type Finding, type HostScan, timed } from "./scan";
import { runPulumi } from "../../../components/core/pulumi";
import { skipping } from "../../../components/guards/skip";
import { CLOUD, withinCloud } from "../../../components/core/state";
import { stretched } from "../../../components/core/time";

/** What is in the cloud's API and other than it was applied, as the engine's own plan says after it has read it. */

const PREVIEW_SECONDS = 300;

/** The resources in the cloud's API. */
export function resourcesOf(state: readonly ResourceState[]): ResourceState[] {
  return state.filter(({ type }) => type.startsWith("openstack:"));
}

/** Read them all, and compare. Nothing is changed, also not what the engine keeps of them. */
export async function scanApi(
  stack: string,
  resources: readonly ResourceState[],
): Promise<HostScan> {
  return timed("cloud", resources.length, async () => {
    const plan = await previewOf(resources, (flags) =>
      previewed(["--refresh", "--stack", stack, ...flags]),
    );
    return { findings: findingsInCloud(plan, resources) };
  });
}

/**
 * Pulumi also wants to be given what depends on its targets and is no longer in the program, such as the steps of a removed host, or
 * those that move into a bundle. Only its error names those.
 */
export function obsoleteIn(error: unknown): string[] {
  return String(error).match(/(?<=Resource ')urn:\S+(?=' will be destroyed but)/g) ?? [];
}

/** A preview of these resources, and of what is obsolete. */
export async function previewOf(
  resources: readonly { readonly urn: string }[],
  preview: (flags: readonly string[]) => Promise<Plan>,
): Promise<Plan> {
  const flags = targeting("--target", resources);
  try {
    return await preview(flags);
  } catch (error) {
    const obsolete = obsoleteIn(error);
    if (obsolete.length === 0) throw error;
    return preview([...flags, ...obsolete.flatMap((urn) => ["--target", urn])]);
  }
}

/**
 * Flags that select resources. A site may have given the cloud's component another name or parent since the last update, so the pattern
 * matches them at both places.
 */
export function targeting(
  flag: "--target" | "--target-replace",
  resources: readonly { readonly urn: string }[],
): string[] {
  return [
    ...["--target", `**${CLOUD}::*`],
    ...resources.flatMap(({ urn }) => [flag, `**${withinCloud(urn)}`]),
  ];
}

/** @throws Error with what pulumi complained about. */
export async function previewed(args: readonly string[]): Promise<Plan> {
  const seconds = stretched(PREVIEW_SECONDS);
  const outcome = await runPulumi(["preview", "--json", ...args], {
    wrapper: ["timeout", String(seconds)],
    env: skipping("policies"),
  });
  if (outcome.status === 124) throw new Error(`pulumi preview took over ${seconds} s`);
  if (outcome.status !== 0) throw new Error(`pulumi preview failed: ${failure(outcome)}`);
  return parsePlan(outcome.stdout);
}

/** What somebody has changed or removed; not what the configuration wants otherwise since it was applied. */
export function findingsInCloud({ steps }: Plan, applied: readonly ResourceState[]): Finding[] {
  const known = new Map(applied.map((each) => [withinCloud(each.urn), each]));
  // One that is replaced is in the plan once for each of its halves.
  const seen = new Set<string>();
  return steps.flatMap((step): Finding[] => {
    const before = known.get(withinCloud(step.urn));
    if (!before || QUIET.has(step.op) || seen.has(step.urn)) return [];
    seen.add(step.urn);
    const at = { host: "cloud", step: nameOf(step.urn), kind: "resource" } as const;
    if (step.op === "create")
      return [{ ...at, what: shortType(before.type), found: "it is gone", recreated: true }];
    const found = step.oldState?.inputs ?? {};
    const wanted = step.newState?.inputs ?? {};
    const recreated = step.op === "update" ? {} : ({ recreated: true } as const);
    return (step.diffReasons ?? [])
      .filter((key) => equal(wanted[key], before.inputs?.[key]))
      .map((key) => ({
        ...at,
        ...recreated,
        what: key,
        found: `expected ${shown(wanted[key])}, got ${shown(found[key])}`,
      }));
  });
}

/** A value that the plan hides cannot be compared: it is taken as applied. */
function equal(planned: unknown, applied: unknown): boolean {
  return planned === BLINDED || sortedJson(planned ?? null) === sortedJson(applied ?? null);
}

function shown(value: unknown): string {
  return value === undefined ? "none" : JSON.stringify(value);
}

/** `EndpointV3` of `openstack:identity/endpointV3:EndpointV3`. */
function shortType(type: string): string {
  return type.split(":").at(-1) ?? type;
}
