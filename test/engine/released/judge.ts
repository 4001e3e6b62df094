import * as fs from "node:fs";
import * as path from "node:path";
import { isBundle } from "../../../components/core/bundle";
import { isOlder } from "../../../components/migration/state";
import { PACKAGE } from "../../../components/util/paths";
import { unbundled } from "../../../plan/bundles";
import { BLINDED, type Inputs, nameOf, parsePlan, type PlanStep, QUIET } from "../../../plan/plan";
import { type Recording, Site } from "./site";

/** What `preview --save-plan` has for a resource. Unlike `--json`, it can show secrets. */
interface Saved {
  /** One that is deleted has none. */
  readonly goal?: {
    readonly inputDiff: { readonly updates?: Inputs; readonly deletes?: string[] };
  };
  readonly state: Inputs;
}

/** What the engine plans for the current code and a recording. */
export interface Previewed {
  readonly recording: Recording;
  readonly steps: readonly PlanStep[];
  readonly saved: Readonly<Record<string, Saved>>;
}

/** Any other operation counts as a loss, also one that Pulumi adds later. */
const KEEPING = new Set([...QUIET, "create", "update"]);

/** A line for each resource that the engine would delete or replace, and for each secret and output that would change or vanish. */
export function losses({ recording, saved, steps }: Previewed): string[] {
  const { resources } = recording.state.deployment;
  // An alias changes a resource's URN, and keeps its id. A component has no id.
  const recorded = new Map(resources.map((each) => [each.id, each]));
  const stack = resources.find(({ type }) => type === "pulumi:pulumi:Stack")!;
  const gone = new Set(
    unbundled({ steps }).steps.flatMap(({ op, urn }) => (op === "delete" ? urn : [])),
  );
  const lines = steps.flatMap(({ op, urn, oldState }) => {
    // A step that moves into a bundle. Deleting its resource runs nothing.
    if (op === "delete" && !gone.has(urn) && !oldState?.inputs?.delete) return [];
    if (!KEEPING.has(op)) return `${op} ${nameOf(urn)}`;
    const id = oldState?.id;
    if (id === undefined || op === "same") return [];
    const { inputs = {} } = recorded.get(id)!;
    const { updates = {}, deletes = [] } = saved[urn]!.goal!.inputDiff;
    return [...Object.keys(updates), ...deletes]
      .filter((key) => JSON.stringify(inputs[key]).includes('"plaintext":'))
      .flatMap((key) => changed(key, inputs[key], updates[key]))
      .map((where) => `secret ${nameOf(urn)} ${where}`);
  });
  return [...lines, ...changed("output", stack.outputs, saved[stack.urn]!.state)].sort();
}

/** `gone URN` and `new URN` for each that only the state or only the program has. A resource with an alias has both lines. */
export function otherUrns({ recording, saved }: Previewed): string[] {
  const recorded = new Set(recording.state.deployment.resources.map(({ urn }) => urn));
  // Unlike the steps, the saved plan also has the default providers.
  const planned = new Set(Object.keys(saved).filter((urn) => saved[urn]!.goal));
  return [
    ...[...recorded].filter((urn) => !planned.has(urn)).map((urn) => `gone ${urn}`),
    ...[...planned].filter((urn) => !recorded.has(urn)).map((urn) => `new ${urn}`),
  ].sort();
}

/** `OPERATION NAME INPUT,…` for each resource that is not `same`, and for each such step in a bundle. */
export function changes({ steps }: Previewed): string[] {
  // The lines of a bundle's steps don't show its other inputs, such as the connection.
  const bundles = steps.filter(
    ({ diffReasons, newState }) =>
      isBundle(newState) && diffReasons?.some((input) => !["stdin", "update"].includes(input)),
  );
  return [...unbundled({ steps }).steps, ...bundles]
    .filter(({ op }) => op !== "same")
    .map(({ diffReasons, op, urn }) =>
      `${op} ${nameOf(urn)} ${[...(diffReasons ?? [])].sort().join()}`.trim(),
    )
    .sort();
}

/** For a line of `changes` that updates something: the new values of the inputs that it names. */
export function newInputs({ saved, steps }: Previewed): (line: string) => string {
  const planned = new Map(
    [...steps, ...unbundled({ steps }).steps].map((step) => [nameOf(step.urn), step]),
  );
  return (line) => {
    const [, name, inputs] = line.split(" ") as [string, string, string];
    const { newState, urn } = planned.get(name)!;
    const values = inputs.split(",").map((input) => {
      const value = newState!.inputs![input];
      return value === BLINDED ? saved[urn]!.goal!.inputDiff.updates![input] : value;
    });
    return JSON.stringify(values);
  };
}

/** After `./cloud migrate`, for a state that needs it. @throws Error if the preview fails. */
export async function preview(recording: Recording): Promise<Previewed> {
  const site = new Site(PACKAGE);
  try {
    await site.restore(recording);
    if (isOlder(recording.state.deployment)) await site.migrate();
    const file = path.join(site.folder, "plan.json");
    const flags = ["--json", "--show-sames", "--save-plan", file, "--show-secrets"];
    const { steps } = parsePlan(await site.pulumi("preview", ...flags));
    const plan = JSON.parse(fs.readFileSync(file, "utf8")) as {
      resourcePlans: Record<string, Saved>;
    };
    return { recording, steps, saved: plan.resourcePlans };
  } finally {
    site.close();
  }
}

/** The paths of the texts in `before` that `after` changes or lacks. Numbers, such as a connection's time limit, may change. */
function changed(where: string, before: unknown, after: unknown): string[] {
  const [old, next] = [opened(before), opened(after)];
  if (typeof old === "string") return old === next ? [] : [where];
  return Object.entries(old ?? {}).flatMap(([key, value]) =>
    changed(`${where}.${key}`, value, (next as Inputs | undefined)?.[key]),
  );
}

/** Looks into a secret's wrapper, and into a JSON document such as that of a host's secrets. */
function opened(value: unknown): unknown {
  if (typeof value === "object" && value !== null && "plaintext" in value)
    return opened(JSON.parse(value.plaintext as string));
  return typeof value === "string" && value.startsWith("{") ? JSON.parse(value) : value;
}
