import * as fs from "node:fs";
import * as path from "node:path";
import { PACKAGE } from "../../../components/core/paths";
import { unbundled } from "../../../plan/bundles";
import { type Inputs, nameOf, parsePlan, type PlanStep, QUIET } from "../../../plan/plan";
import { type Recording, Site } from "./site";

/** What `preview --save-plan` has for a resource. Unlike `--json`, it can show secrets. */
interface Saved {
  readonly goal: { readonly inputDiff: { readonly updates?: Inputs; readonly deletes?: string[] } };
  readonly state: Inputs;
}

/** Any other operation counts as a loss, also one that Pulumi adds later. */
const KEEPING = new Set([...QUIET, "create", "update"]);

/**
 * Previews the current code against a recording.
 * @returns A line for each resource that the engine would delete or replace, and for each secret and output that would change or vanish.
 * @throws Error if the preview fails.
 */
export async function losses(recording: Recording): Promise<string[]> {
  const { steps, saved } = await preview(recording);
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
    if (id === undefined) return [];
    const { inputs = {} } = recorded.get(id)!;
    const { updates = {}, deletes = [] } = saved[urn]!.goal.inputDiff;
    return [...Object.keys(updates), ...deletes]
      .filter((key) => JSON.stringify(inputs[key]).includes('"plaintext":'))
      .flatMap((key) => changed(key, inputs[key], updates[key]))
      .map((where) => `secret ${nameOf(urn)} ${where}`);
  });
  return [...lines, ...changed("output", stack.outputs, saved[stack.urn]!.state)].sort();
}

async function preview(
  recording: Recording,
): Promise<{ steps: readonly PlanStep[]; saved: Readonly<Record<string, Saved>> }> {
  const site = new Site(PACKAGE);
  try {
    await site.restore(recording);
    const file = path.join(site.folder, "plan.json");
    const flags = ["--json", "--save-plan", file, "--show-secrets"];
    const { steps } = parsePlan(await site.pulumi("preview", ...flags));
    const plan = JSON.parse(fs.readFileSync(file, "utf8")) as {
      resourcePlans: Record<string, Saved>;
    };
    return { steps, saved: plan.resourcePlans };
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
