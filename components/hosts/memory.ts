import type { HostConfig } from "../config";
import { type Choice, servicesOf } from "../core/catalogue";

/** The least MiB of memory that a host works with. A drained one needs as much when it is back. */
export function leastMemoryMiB(cloud: Choice, { roles }: Pick<HostConfig, "roles">): number {
  return servicesOf(cloud, { roles }).reduce((sum, { memoryMiB }) => sum + memoryMiB, 0);
}
