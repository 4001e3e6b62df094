import type { Cloud } from "../config";

/** The option `timeFactor` for what this process waits for: SSH commands and API requests. A process works on one cloud. */

let factor = 1;

export function useTimeFactor({ timeFactor }: Pick<Cloud, "timeFactor">): void {
  factor = timeFactor;
}

/** A time limit, in any unit. What is sent to a host takes the factor from the cloud instead. */
export function stretched(limit: number): number {
  return limit * factor;
}
