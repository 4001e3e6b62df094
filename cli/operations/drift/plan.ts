import type { StepDocument } from "../../../components/core/document";
import { documentOf, nameOf, type ResourceState } from "../../../plan/plan";
import type { Finding } from "./scan";
import type { PlannedStep } from "./steps";

/** What a repair does: which steps run again, in which order, and why. */

export interface Repair {
  /** Of a step, or of a resource in the cloud's API. */
  readonly name: string;
  readonly urn: string;
  readonly why: string;
  /** What a step of a bundle was sent. */
  readonly bundled?: StepDocument;
}

export interface RepairPlan {
  /** In the order in which one waits for the other. */
  readonly steps: readonly Repair[];
  /** In the cloud's API; after the steps. */
  readonly resources: readonly Repair[];
  /** Drifted, but running the step again repairs nothing: it only waits until its service is healthy. */
  readonly left: readonly string[];
}

/** Running a step again can't repair a failed health check, and no step writes a host's network. */
function isMendable({ kind }: Finding): boolean {
  return kind !== "health" && kind !== "error" && kind !== "network";
}

/** Something differs that no waiting will mend. */
export function isSettled(findings: readonly Finding[]): boolean {
  return (
    findings.some(isMendable) ||
    (findings.length > 0 && findings.every(({ kind }) => kind === "network"))
  );
}

/**
 * @param names What to repair; all that has drifted, if there are none.
 * @throws Error for a name that has not drifted.
 */
export function repairPlan(
  resources: readonly ResourceState[],
  steps: readonly PlannedStep[],
  findings: readonly Finding[],
  names: readonly string[] = [],
): RepairPlan {
  const drifted = new Set(findings.map((finding) => finding.step));
  const unknown = names.filter((name) => !drifted.has(name));
  if (unknown.length) {
    throw new Error(
      `expected drifted steps, got ${unknown.join(", ")}. ${
        drifted.size ? `Fix: choose from ${[...drifted].join(", ")}` : "Nothing has drifted"
      }`,
    );
  }
  // What can be mended comes first, so that it is the reason.
  const reasons = [...findings].sort((a, b) => Number(isMendable(b)) - Number(isMendable(a)));
  const mendable = new Map<string, string>();
  for (const finding of reasons) {
    const chosen = names.length ? names.includes(finding.step) : isMendable(finding);
    if (chosen && !mendable.has(finding.step)) mendable.set(finding.step, summary(finding));
  }
  const known = new Set(steps.map((step) => step.name));
  // A daemon goes on with the version that it was started with.
  for (const name of [...mendable.keys()]) {
    const start = name.replace(/-install-/, "-start-");
    if (start !== name && known.has(start) && !mendable.has(start))
      mendable.set(start, `restarts what ${name} installs`);
  }
  const recreated = findings.filter((finding) => finding.recreated && mendable.has(finding.step));
  for (const [name, why] of recreated.flatMap(({ step }) => followers(resources, step)))
    if (!mendable.has(name)) mendable.set(name, why);
  // The engine's order: what depends on another comes after it.
  const ordered = resources.flatMap((each): Repair[] => {
    const { bundle, urn } = each;
    const name = nameOf(urn);
    const why = mendable.get(name);
    return why === undefined
      ? []
      : [{ name, urn, why, ...(bundle && { bundled: documentOf(each)! }) }];
  });
  return {
    steps: ordered.filter(({ name }) => known.has(name)),
    resources: ordered.filter(({ name }) => !known.has(name)),
    left: [...drifted].filter((name) => !mendable.has(name)),
  };
}

/** What names something by an identity that it will not have any more, and so on. */
function followers(resources: readonly ResourceState[], first: string): [string, string][] {
  const found = new Map<string, string>();
  // A state has what others depend on before them: one pass finds all.
  for (const { urn, type, propertyDependencies } of resources) {
    const name = nameOf(urn);
    if (name === first || !type.startsWith("openstack:")) continue;
    const named = Object.values(propertyDependencies ?? {})
      .flatMap((urns) => urns ?? [])
      .map(nameOf)
      .find((each) => each === first || found.has(each));
    if (named) found.set(name, `names ${named}, which is recreated`);
  }
  return [...found];
}

/** A finding in a few words. */
export function summary({ host, kind, what, found }: Finding): string {
  if (kind === "network") return `${what} differs. Fix: ./cloud host network ${host} --apply`;
  if (kind === "state") return `not done: ${found}`;
  if (kind === "health") return found;
  if (kind === "error") return `cannot be checked: ${found}`;
  // The lines of a file follow below.
  return found.includes("\n") ? `${what} was edited (${changedLines(found)})` : `${what}: ${found}`;
}

/** `+1 -2 lines`: added on the host, and missing there. The diff is from the host to the plan. */
function changedLines(diff: string): string {
  const body = diff.split("\n").slice(2);
  const count = (sign: string): number => body.filter((line) => line.startsWith(sign)).length;
  return `+${count("-")} -${count("+")} lines`;
}
