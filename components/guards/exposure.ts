import { applyOnHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { taskDocument } from "../core/jobs";
import { deployedCloud, documentOf, type State } from "../core/state";
import { PER_SEED } from "../secrets/versions";
import { type KnownHost, knownHosts } from "./host-life";

/** Secrets that still work, although a disk or host that shouldn't has had them. The controllers note that, and `status` fails. */

export interface Exposure {
  readonly id: string;
  /** It ends when the controllers have this secret in the version `safeFrom` or later. */
  readonly secret: string;
  readonly safeFrom: number;
  readonly text: string;
}

const diskOf = ({ name, rebuild }: KnownHost): string => `${name}.${rebuild}`;

/** What this update leaves behind. Pure. */
export function exposures(cloud: Cloud, state: State): Exposure[] {
  return [...formerDisks(cloud, state), ...drainedPassword(state)];
}

/** `up` itself deletes the disks of a lab or of libvirt. */
function formerDisks({ backend, hosts, security }: Cloud, { resources }: State): Exposure[] {
  if (backend !== "inventory") return [];
  const seeds = security.generation + Number(security.rotation !== undefined);
  return knownHosts(resources)
    .filter(
      ({ name, rebuild }) => !hosts.some((each) => each.name === name && each.rebuild <= rebuild),
    )
    .map((host) => ({
      id: diskOf(host),
      secret: "keystone-admin",
      safeFrom: seeds * PER_SEED + 1,
      text: `unless it was wiped, the former system disk of ${host.name} has valid passwords and certificates. Fix: ./cloud secret rotate --all. If it is erased or destroyed: ./cloud host wipe ${host.name} --done`,
    }));
}

/** Version 0.5.0 gave a drained host the password of an administrator. Without TLS, each compute host has it. */
function drainedPassword({ resources }: State): Exposure[] {
  const { hosts = [], security } = deployedCloud(resources) ?? {};
  if (security?.tls !== "used" && security?.tls !== "required") return [];
  const others = hosts.filter(({ roles }) => !roles.includes("controller")).map(({ name }) => name);
  const found = resources
    .flatMap((each) => documentOf(each) ?? [])
    .find(
      ({ params, secrets, step }) =>
        params?.state === "drained" && secrets?.nova && others.includes(step.host),
    );
  if (!found) return [];
  const version = found.secrets!.nova!;
  return [
    {
      id: "nova",
      secret: "nova",
      safeFrom: version + 1,
      text: `the drained host ${found.step.host} has had the password of the administrator nova. Fix: ./cloud config set secretVersions.nova ${(version % PER_SEED) + 1}, then ./cloud up`,
    },
  ];
}

/** The former disk of a bare-metal host must not pose as the new one. And no host goes back to the keys of a former disk. */
export function keyRefusals(
  { backend, hosts }: Cloud,
  { resources }: State,
  rebuilt: readonly HostConfig[],
): string[] {
  const deployed = new Map(deployedCloud(resources)?.hosts?.map((host) => [host.name, host]));
  return hosts.flatMap((host) => {
    const { keys = 1, name, rebuild } = host;
    const former = deployed.get(name);
    if (!former) return [];
    // An interrupted reinstallation has recorded its new number already.
    const needsNew = backend === "inventory" && rebuilt.includes(host) && former.rebuild < rebuild;
    const least = (former.keys ?? 1) + Number(needsNew);
    return keys >= least
      ? []
      : `hosts: ${name} would have the keys of a former disk. Fix: set its keys to ${least}`;
  });
}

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
