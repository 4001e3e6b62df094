import type { HostConfig } from "../config";
import { isOfCloud, nameOf, type ResourceState } from "../core/state";

/**
 * In the state of an earlier version, what the cloud's APIs have made is `deletedWith` the first host's machine. Newer engines replace all of
 * that when they replace the machine, although the databases still have it. Each `up` corrects the state, but too late for its own reinstall.
 */

type Named = Pick<HostConfig, "name">;

/** By a resource's URN, the machine of a reinstalled host that it is tied to. */
export function tiedContent(
  resources: readonly ResourceState[],
  rebuilt: readonly Named[],
): ReadonlyMap<string, ResourceState> {
  const names = rebuilt.flatMap(({ name }) => [`lab-host-${name}`, `libvirt-domain-${name}`]);
  const machines = resources.filter((each) => isOfCloud(each) && names.includes(nameOf(each.urn)));
  return new Map(
    resources
      .filter(({ type }) => type.startsWith("openstack:"))
      .flatMap(({ deletedWith, urn }) =>
        machines.filter((each) => each.urn === deletedWith).map((each) => [urn, each] as const),
      ),
  );
}

/** The same resources, tied to the backend instead, as `apiOptions` declares them. */
export function untied(
  resources: readonly ResourceState[],
  rebuilt: readonly Named[],
): ResourceState[] {
  const tied = tiedContent(resources, rebuilt);
  return resources.map((each) => {
    const backend = tied.get(each.urn)?.parent;
    return backend ? { ...each, deletedWith: backend } : each;
  });
}

export function tiedRefusals(
  resources: readonly ResourceState[],
  rebuilt: readonly Named[],
): string[] {
  return rebuilt
    .filter((host) => tiedContent(resources, [host]).size > 0)
    .map(
      ({ name }) =>
        `hosts: with the state of an earlier version, Pulumi would create the cloud's accounts and networks again when it reinstalls ${name}. Fix: run ./cloud up, which corrects the state first`,
    );
}
