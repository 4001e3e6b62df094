import { type Cloud, type HostConfig, presentHosts } from "../config";
import { deployedCloud, type State } from "../core/state";
import { some } from "../util/text";

/** A Redfish BMC gets its password only if `bmc.fingerprint` or `inventory.bmc.authority` proves who it is. */

export const isUnverified = ({ bmc }: Pick<HostConfig, "bmc">): boolean =>
  bmc?.protocol === "redfish" && !bmc.authority && !bmc.fingerprint;

/** Undefined if there is none. */
export function unverifiedLine(hosts: readonly HostConfig[]): string | undefined {
  const names = presentHosts(hosts)
    .filter(isUnverified)
    .map(({ name }) => name);
  return names.length === 0
    ? undefined
    : `bmc.fingerprint is missing for ${some(names)}, so any machine at a BMC's address would get its password. Fix: ./cloud host trust`;
}

/** A cloud that already fences through such a BMC goes on with that, and `status` fails. */
export function bmcRefusals({ hosts }: Cloud, { resources }: State): string[] {
  const deployed = presentHosts(deployedCloud(resources)?.hosts ?? []).filter(isUnverified);
  const isAsDeployed = ({ bmc }: HostConfig): boolean =>
    deployed.some((each) => each.bmc!.address === bmc?.address && each.bmc!.port === bmc.port);
  return [unverifiedLine(hosts.filter((host) => !isAsDeployed(host))) ?? []].flat();
}
