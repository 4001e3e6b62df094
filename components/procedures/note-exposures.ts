import { applyOnHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { taskDocument } from "../core/jobs";
import type { KnownHost } from "../guards/host-life";
import { diskOf, type Exposure } from "../guards/exposure";

/** The controllers' notes of exposed secrets. */

/** @throws Error if none of the controllers among these hosts has taken it. A restore leaves none that could. */
export async function noteExposures(
  cloud: Cloud,
  lasting: readonly HostConfig[],
  found: readonly Exposure[],
): Promise<void> {
  const controllers = lasting.filter(({ roles }) => roles.includes("controller"));
  const params = { notes: found.map((each) => JSON.stringify(each)) };
  const answers = await Promise.allSettled(controllers.map((host) => write(cloud, host, params)));
  const failed = answers.filter((each) => each.status === "rejected");
  if (failed.length > 0 && failed.length === answers.length)
    throw new Error(
      `expected a controller to note the exposed secrets, got: ${(failed[0]!.reason as Error).message}. Fix: see ./cloud status`,
    );
}

/**
 * The former disks of a host are erased.
 * @param leaving Its present ones too.
 * @returns Whether a controller had a note of one.
 */
export async function noteWipe(cloud: Cloud, name: string, leaving?: KnownHost): Promise<boolean> {
  const params = { erased: leaving ? [diskOf(leaving)] : [], hosts: [name] };
  const controllers = presentHosts(hostsWith(cloud, "controller"));
  const answers = await Promise.all(controllers.map((host) => write(cloud, host, params)));
  return answers.flat().length > 0;
}

function write(
  cloud: Cloud,
  host: HostConfig,
  params: Record<string, string[]>,
): Promise<string[]> {
  const task = {
    ...{ service: "exposed", stage: "note", scripts: ["keystone/exposed.sh"], timeout: 30 },
    params: { erased: [], hosts: [], notes: [], ...params },
  };
  return applyOnHost(cloud.stack, host, taskDocument({ cloud, host }, task), 60);
}
