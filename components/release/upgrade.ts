import type { Upgrade } from "../core/operations";
import type { Service } from "../core/service";
import type { Direction } from "./history";

export function haltsOf({ upgrade }: Service, direction: Direction | undefined): Upgrade["halts"] {
  const halts = upgrade?.halts;
  return direction === "back" || (direction === "forward" && !halts?.onlyBack) ? halts : undefined;
}

/** One after the other. On the way back, those that halt do so together, and so come last. */
export function switchOrder(
  services: readonly Service[],
  direction: Direction | undefined,
): Service[] {
  const isLate = ({ upgrade, mode }: Service): boolean =>
    direction === "back" && (upgrade?.halts !== undefined || mode === "per host");
  return services
    .filter(({ upgrade }) => upgrade)
    .sort((a, b) => Number(isLate(a)) - Number(isLate(b)));
}

/** For the preview and the report. */
export function moveNotice(from: string, to: string, services: readonly Service[]): string {
  const order = switchOrder(services, to > from ? "forward" : "back")
    .map(({ name }) => name)
    .join(", ");
  return to > from
    ? `after upgrade checks, a backup and the new schemas, these switch one by one: ${order}. One compute host goes first. Servers (VMs) keep running. To go back, set release to ${from}, until you set finalRelease`
    : `these switch one by one: ${order}. All data and the new schemas stay. Servers (VMs) keep running. One that uses a new feature of ${from} may not start again`;
}

export const FINAL_NOTICE =
  "data and schemas are migrated to the end. There is no way back afterwards";
