import type { Cloud, HostConfig } from "../config";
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

export const diskOf = ({ name, rebuild }: KnownHost): string => `${name}.${rebuild}`;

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
