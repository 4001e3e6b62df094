import type { Cloud } from "../config";
import type { Journal } from "../core/journal";
import { CLOUD, nameOf, type State } from "../core/state";

/** Which releases a cloud has had. The state keeps it from before the first step of an `up`, so it outlives an interruption. */
export interface History {
  /** The last `up` asked for it. */
  readonly wanted: string;
  /** The cloud can go back to it. */
  readonly oldest: string;
  /** The last upgrade went there, and may have left its schemas. Undefined if there was none. */
  readonly upgradedTo?: string;
  /** Services may run different releases. */
  readonly isMoving: boolean;
}

/** Undefined for a new cloud. */
export function deployedHistory({ resources }: State, journal: Journal): History | undefined {
  if (!resources.some(({ urn }) => nameOf(urn).startsWith("keystone-configure-"))) return undefined;
  const last = resources.find(({ type }) => type === CLOUD)?.outputs?.releases as
    History | undefined;
  return last && { ...last, isMoving: last.isMoving && !journal.lastFinished };
}

export function nextHistory({ finalRelease, release }: Cloud, last: History | undefined): History {
  if (!last) return { wanted: release, oldest: release, isMoving: false };
  return {
    ...last,
    wanted: release,
    ...(finalRelease === release && { oldest: release }),
    ...(release > last.wanted && { upgradedTo: release }),
    isMoving: last.isMoving || release !== last.wanted,
  };
}

export type Direction = "forward" | "back" | "final";

export function directionOf({ oldest, upgradedTo, wanted }: History): Direction | undefined {
  if (upgradedTo === undefined) return undefined;
  if (wanted < upgradedTo) return "back";
  return oldest < wanted ? "forward" : "final";
}
