import type { Cloud, HostConfig } from "../config";
import { servicesOf } from "../services";

/** The least MiB of memory that a host works with. A drained one needs as much when it is back. */
export function leastMemoryMiB(
  cloud: Pick<Cloud, "hosts" | "services">,
  { roles }: Pick<HostConfig, "roles">,
): number {
  return servicesOf(cloud, { roles }).reduce((sum, { memoryMiB }) => sum + memoryMiB, 0);
}
