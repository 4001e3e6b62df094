import { isDeepStrictEqual } from "node:util";
import { remember } from "../../components/util/once";
import type { Inputs, Plan, PlanStep, ResourceState } from "../plan";
import { pulumi } from "../../components/core/pulumi";
import { CLOUD, withinCloud } from "../../components/core/state";

/** What a program makes in an empty stack. */
export interface Planned {
  readonly plan: Plan;
  /** By URN, with the secrets that the plan hides. */
  readonly inputs: ReadonlyMap<string, Inputs>;
  /** By URN, as far as a preview knows them. */
  readonly outputs?: ReadonlyMap<string, Inputs>;
}

/** The plan of Pulumi's for a cloud that was deployed from one program, and is changed to that of another. */
export function compare(before: Planned, after: Planned): Plan {
  // The cloud's aliases keep its resources when it gets another name or parent.
  const identity = (urn: string): string => (urn.includes(`${CLOUD}::`) ? CLOUD : withinCloud(urn));
  const old = new Map(before.plan.steps.map(({ newState, urn }) => [identity(urn), newState]));
  const replaced = new Set<string>();
  // What a resource depends on comes before it.
  const steps = after.plan.steps.map((step): PlanStep => {
    const { urn } = step;
    const oldState = old.get(identity(urn));
    if (!oldState || !step.newState) return step;
    const was = before.inputs.get(oldState.urn) ?? {};
    // Only the step has this list: newer engines leave it out of a saved plan.
    const chosen = (step.newState.inputs?.__defaults ?? []) as string[];
    const is = settled(chosen, after.inputs.get(urn), was);
    const inputs = settled(chosen, step.newState.inputs, oldState.inputs);
    const newState = { ...step.newState, inputs };
    const diffReasons = Object.keys({ ...was, ...is }).filter(
      (input) =>
        !isDeepStrictEqual(was[input], is[input]) ||
        // The id of what it refers to will change.
        newState.propertyDependencies?.[input]?.some((each) => replaced.has(each)),
    );
    const replaceReasons = diffReasons.filter((input) => isFixed(newState, input));
    const replace =
      replaceReasons.length > 0 ||
      !isDeepStrictEqual(oldState.replacementTrigger, newState.replacementTrigger) ||
      [newState.deletedWith ?? [], newState.replaceWith ?? []]
        .flat()
        .some((each) => replaced.has(each));
    if (replace) replaced.add(urn);
    const op = replace ? "replace" : diffReasons.length > 0 ? "update" : "same";
    return { op, urn, oldState, newState, diffReasons, replaceReasons };
  });
  const kept = new Set(steps.map(({ urn }) => identity(urn)));
  const deleted = [...old].flatMap(([key, oldState]) =>
    oldState && !kept.has(key) ? [{ op: "delete", urn: oldState.urn, oldState }] : [],
  );
  return { ...after.plan, steps: [...steps, ...deleted] };
}

/** Pulumi keeps what a provider once chose, such as a name with a random end. */
function settled(chosen: readonly string[], inputs: Inputs = {}, old: Inputs = {}): Inputs {
  const kept = chosen.filter((input) => input in old);
  return { ...inputs, ...Object.fromEntries(kept.map((input) => [input, old[input]])) };
}

interface Property {
  readonly replaceOnChanges?: boolean;
  readonly willReplaceOnChanges?: boolean;
}

interface Schema {
  readonly resources: Record<string, { inputProperties: Record<string, Property> }>;
}

const schemas = new Map<string, Schema>();

/** Whether its provider replaces a resource for a change of this input. */
function isFixed({ custom, type }: ResourceState, input: string): boolean {
  const provider = type.split(":")[0]!;
  if (provider === "pulumi" || custom === false) return false;
  const schema = remember(
    schemas,
    provider,
    () => JSON.parse(pulumi(["package", "get-schema", provider])) as Schema,
  );
  const { replaceOnChanges = false, willReplaceOnChanges = false } =
    schema.resources[type]?.inputProperties[input] ?? {};
  return replaceOnChanges || willReplaceOnChanges;
}
