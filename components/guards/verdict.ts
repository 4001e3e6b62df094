import type { Cloud, Configuration } from "../config";
import { Journal } from "../core/journal";
import { deployedCloud, nameOf, type State } from "../core/state";
import { optionRefusals, staleConsents } from "./changes/consent";
import { bmcRefusals } from "./bmc-trust";
import { keyRefusals } from "./exposure";
import { hostLife, knownHosts } from "./host-life";
import { layoutRefusals } from "./layout";
import { growthRefusals } from "./one-controller";
import { releaseRefusals } from "./release";
import { rotationRefusals } from "./rotation";
import { securityRefusals } from "./security";

/** Why `up` refuses a configuration, as far as that follows from the state. The program, the report and `config check` ask this. Pure. */
export function changeRefusals(cloud: Cloud, state: State): string[] {
  const { rebuilt, refusals } = hostLife(knownHosts(state.resources), cloud);
  const ofProcedures = [
    ...refusals,
    ...bmcRefusals(cloud, state),
    ...keyRefusals(cloud, state, rebuilt),
    ...growthRefusals(cloud, state),
    ...layoutRefusals(cloud, state),
    ...rotationRefusals(cloud, state),
    ...securityRefusals(cloud, state),
    ...releaseRefusals(cloud, state, new Journal(state)),
  ];
  // No consent would help with those.
  if (ofProcedures.length > 0) return ofProcedures;
  const before = runningCloud(state);
  return [...(before ? optionRefusals(before, cloud) : []), ...staleConsents(cloud)];
}

/** Undefined until Keystone has started: users have nothing in the cloud yet, and a wrong option can be corrected. */
function runningCloud({ resources }: State): Configuration | undefined {
  const last = deployedCloud(resources);
  const runs = resources.some(({ urn }) => nameOf(urn).startsWith("keystone-start-"));
  return runs && last?.layout ? (last as Configuration) : undefined;
}
