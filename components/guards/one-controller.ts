import { onHost, isLost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith } from "../config";
import { hasOneController } from "../config/availability";
import { knownHosts } from "./host-life";
import { deployedCloud, type State } from "../core/state";

/** What protects a cloud whose only controller has the only copy of the databases. */

/** New controllers would be a majority with empty databases. */
export function growthRefusals(cloud: Cloud, { resources }: State): string[] {
  // The known hosts alone don't tell: an interrupted first update may have reached only one of three controllers.
  const last = deployedCloud(resources) as Cloud | undefined;
  const hadOne =
    last && hasOneController(last) && hasOneController({ hosts: knownHosts(resources) });
  if (!hadOne || hasOneController(cloud)) return [];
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
