import { isDeepStrictEqual } from "node:util";
import { isMap, type Options, type Path } from "../../components/config/tree";
import { CLOUD } from "../../components/core/state";
import type { Plan, PlanStep } from "../plan";

/** The options that a plan changes, with the defaults that follow from them. Pure. */

export interface OptionChange {
  /** An item of a list has its name here, if it has one. */
  readonly path: Path;
  /** Undefined if it is not set. */
  readonly before: unknown;
  readonly after: unknown;
}

const isCloud = ({ newState }: PlanStep): boolean => newState?.type === CLOUD;

/** Pulumi's plan has what the cloud's component has recorded, but not what it will record. */
export function withConfiguration(plan: Plan, configuration: unknown): Plan {
  const filled = (step: PlanStep): PlanStep => ({
    ...step,
    newState: { ...step.newState!, outputs: { configuration } },
  });
  return { ...plan, steps: plan.steps.map((step) => (isCloud(step) ? filled(step) : step)) };
}

/** None for a new cloud, and for a plan that lacks either configuration. */
export function changedOptions(plan: Plan): OptionChange[] {
  const { newState, oldState } = plan.steps.find(isCloud) ?? {};
  const [before, after] = [oldState, newState].map((state) =>
    onlyOptions([], state?.outputs?.configuration),
  );
  const all = before && after ? differences([], before, after) : [];
  const changed = new Set(all.map(({ path }) => path.join(".")));
  // A host's addresses follow from its id and the networks.
  const follows = ({ path: [block, host, option, network] }: OptionChange): boolean =>
    block === "hosts" &&
    option === "addresses" &&
    (changed.has(`networks.${network!}.cidr`) || changed.has(`hosts.${host!}.id`));
  return all.filter((change) => !follows(change));
}

/** What the program works out of options that are shown, or reads from their files. */
const DERIVED =
  /^(?:fixes|layout|lock|project|stack|update|lab\.machineAddresses|networks\.\w+\.prefix)$/;

/** Without those, and without what is empty. */
function onlyOptions(path: Path, value: unknown): unknown {
  if (DERIVED.test(path.join("."))) return undefined;
  if (Array.isArray(value))
    return value.length > 0 ? value.map((each, i) => onlyOptions([...path, i], each)) : undefined;
  if (!isMap(value)) return value ?? undefined;
  const entries = Object.entries(value)
    .map(([key, each]) => [key, onlyOptions([...path, key], each)] as const)
    .filter(([, each]) => each !== undefined);
  return entries.length > 0 ? Object.fromEntries(entries) : undefined;
}

function differences(path: Path, before: unknown, after: unknown): OptionChange[] {
  if (isDeepStrictEqual(before, after)) return [];
  const [was, is] = [before, after].map(partsOf);
  const isList = Array.isArray(before ?? after);
  const empty = isList ? [] : undefined;
  if (!was || !is) return [{ path, before: before ?? empty, after: after ?? empty }];
  const found = Object.keys({ ...was, ...is }).flatMap((key) =>
    // A new host is one change, and not one for each of its options.
    isList && !(was[key] && is[key])
      ? [{ path: [...path, key], before: was[key], after: is[key] }]
      : differences([...path, key], was[key], is[key]),
  );
  // Only the order has changed.
  return found.length > 0 ? found : [{ path, before: Object.keys(was), after: Object.keys(is) }];
}

/** Of a map, or of a list whose items have names. */
function partsOf(value: unknown = {}): Options | undefined {
  if (!Array.isArray(value)) return isMap(value) ? value : undefined;
  const named = value.flatMap((item: unknown) => {
    const { name, ...rest } = isMap(item) ? item : {};
    return typeof name === "string" ? [[name, rest] as const] : [];
  });
  const parts = Object.fromEntries(named);
  return Object.keys(parts).length === value.length ? parts : undefined;
}
