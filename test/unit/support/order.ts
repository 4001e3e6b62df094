import { once } from "../../../components/util/once";
import { table } from "../../../tools/architecture";
import { type Planned, stepsOf } from "./plan";

/** The steps after `configure`, each one row below the last that it waits for. */
export function orderTable(plan: Planned): string {
  const labels = new Map<string, string>();
  for (const { resource, document } of stepsOf(plan)) {
    const { service, stage } = document.step;
    if (resource.bundle?.startsWith("steps-apply")) labels.set(resource.name, "steps-apply");
    else if (!resource.bundle && stage !== "install" && stage !== "configure")
      labels.set(resource.name, `${service}-${stage}`);
  }
  for (const { name, type, parent } of plan.resources)
    if (type.startsWith("openstack:")) labels.set(name, parent!);

  const waits = new Map([...labels.values()].map((label) => [label, new Set<string>()]));
  for (const [name, label] of labels) {
    for (const earlier of waitsFor(plan, name)) {
      const other = labels.get(earlier);
      if (other !== undefined && other !== label) waits.get(label)!.add(other);
    }
  }
  const rows: string[][] = [];
  while (waits.size > 0) {
    const ready = [...waits.keys()].filter(
      (label) => ![...waits.get(label)!].some((each) => waits.has(each)),
    );
    if (ready.length === 0)
      throw new Error(`these wait for each other: ${[...waits.keys()].join(" ")}`);
    for (const label of ready) waits.delete(label);
    rows.push([
      String(rows.length + 1),
      ready
        .sort()
        .map((label) => `\`${label}\``)
        .join(", "),
    ]);
  }
  return table(["Order", "Steps"], rows);
}

/** All that has to be there before a resource. */
export const waitsFor = once((plan: Planned, name: string): ReadonlySet<string> => {
  const found = new Set(plan.named(name).dependsOn);
  for (const each of found) for (const earlier of plan.named(each).dependsOn) found.add(earlier);
  return found;
});
