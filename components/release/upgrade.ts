import type { Service } from "../core/service";
import type { Direction } from "./history";

/** How a service that runs OpenStack's code moves to another release. Its commands run on one controller, as the service's account. */
export interface Upgrade {
  /** Online data migrations. The old release completes its own first, and the new one runs them when the upgrade is final. */
  readonly migrate?: readonly string[];
  /** The new release's check, before anything changes. A warning passes. */
  readonly check?: string;
  /** Parts of that check whose failure means nothing, by their titles. */
  readonly obsoleteChecks?: readonly string[];
  /** Changes of the schema that the old release can work with. */
  readonly expand?: readonly string[];
  /** Those that end the way back. */
  readonly contract?: readonly string[];
  /** Units that don't work beside the other release. They stop on all hosts before the first one starts again. */
  readonly halts?: {
    readonly units: readonly string[];
    readonly onlyBack?: true;
    readonly notice: string;
  };
  /** By the release that the cloud leaves: a script with the function `revert`, which makes that release's data readable for the old one. */
  readonly revert?: Readonly<Record<string, string>>;
}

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
