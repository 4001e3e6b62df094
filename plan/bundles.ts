import { isBundle, rewired, statesIn } from "../components/core/bundle";
import { isLibrary, textsIn, withScript } from "../components/core/shared";
import { nameOf, type Plan, type PlanStep, REPLACING, type ResourceState } from "./plan";

/** The same plan with the steps of each bundle in its place. A step may come from an earlier version, where it was a resource. Pure. */
export function unbundled(plan: Plan): Plan {
  const hasBundle = ({ newState, oldState }: PlanStep): boolean => isBundle(newState ?? oldState);
  // A replacement is three steps of the engine.
  const steps = plan.steps.filter((step) => !(hasBundle(step) && REPLACING.has(step.op)));
  const texts = textsIn(
    steps.flatMap(({ newState, oldState }) => [oldState ?? [], newState ?? []].flat()),
  );
  const parts = (side: "newState" | "oldState"): Map<string, ResourceState[]> =>
    new Map([
      ...steps.filter(hasBundle).map((step) => [step.urn, statesIn(step[side], texts)] as const),
      ...steps.filter(isLibrary).map(({ urn }): [string, ResourceState[]] => [urn, []]),
    ]);
  const [former, planned] = [parts("oldState"), parts("newState")];
  const deleted = steps.flatMap(({ op, oldState }) =>
    op === "delete" && oldState ? oldState : [],
  );
  const [before, after] = [
    [...deleted, ...[...former.values()].flat()],
    [...planned.values()].flat(),
  ].map((states) => new Map(states.map((state) => [nameOf(state.urn), state])));
  const stays = ({ urn }: { readonly urn: string }): boolean => after!.has(nameOf(urn));
  return {
    ...plan,
    steps: steps.flatMap((step): PlanStep[] => {
      if (!planned.has(step.urn)) {
        const { newState, oldState, op } = step;
        if (op === "delete" && stays(step)) return [];
        return [
          {
            ...step,
            ...(oldState && { oldState: withScript(oldState, texts) }),
            ...(newState && { newState: rewired(withScript(newState, texts), planned) }),
          },
        ];
      }
      const left = former.get(step.urn)!.filter((each) => !stays(each));
      return [
        ...planned
          .get(step.urn)!
          .map((state) => inner(step, before!.get(nameOf(state.urn)), rewired(state, planned))),
        ...left.map((oldState) => ({ op: "delete", urn: oldState.urn, oldState })),
      ];
    }),
  };
}

function inner(
  { op, replaceReasons = null }: PlanStep,
  oldState: ResourceState | undefined,
  newState: ResourceState,
): PlanStep {
  const { urn } = newState;
  if (!oldState) return { op: "create", urn, newState };
  const diffReasons = ["stdin", "update"].filter(
    (input) => oldState.inputs?.[input] !== newState.inputs?.[input],
  );
  const own = diffReasons.length > 0 ? "update" : "same";
  const isUsual = ["create", "same", "update"].includes(op);
  return { op: isUsual ? own : op, urn, oldState, newState, diffReasons, replaceReasons };
}
