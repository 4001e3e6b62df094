import { onHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith } from "../config";
import { hasOneController } from "../config/availability";
import type { KnownHost } from "./host-life";
import { isLost } from "./storage-life";

/** What protects a cloud whose only controller has the only copy of the databases. */

/** New controllers would be a majority with empty databases. */
export function growthRefusals(known: readonly KnownHost[], cloud: Cloud): string[] {
  if (!hasOneController({ hosts: known }) || hasOneController(cloud)) return [];
  return [
    `hosts: a cloud with one controller can't get ${hostsWith(cloud, "controller").length}: the new ones would outvote the one that has the data. Fix: undo the change, and deploy a new stack for high availability`,
  ];
}

/** Reasons not to reinstall the only controller. */
export async function stillHasDatabases(
  { backend, stack }: Cloud,
  host: HostConfig,
): Promise<string[]> {
  // On bare metal, `up` deletes no disk.
  if (backend === "inventory") return [];
  try {
    await onHost(stack, host, "true", { limitSeconds: 40 });
  } catch (error) {
    if (isLost({ backend }, error)) return [];
    throw error;
  }
  return [
    `${host.name} runs, and has the only copy of the cloud's databases. Fix: undo the change. If they may be lost, switch the host off first`,
  ];
}
