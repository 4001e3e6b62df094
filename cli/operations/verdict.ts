import type { Cloud } from "../../components/config";
import { missingPasswords } from "../../components/config/secret-options";
import { isMap } from "../../components/config/tree";
import { type Inputs, nameOf, type State, stateOf } from "../../components/core/state";
import { dataRefusals, plannedKey } from "../../components/guards/changes/data";
import { changeRefusals } from "../../components/guards/verdict";
import { machineLoss } from "../../components/hosts/libvirt";
import { BLINDED, UNKNOWN } from "../../plan/plan";
import type { Planned } from "../../plan/report/compare";
import { Stack } from "../project/open";

/** What `up` would refuse, for the commands that have no state and no passphrase. They ask the program's own guards. */

const NO_CLOUD: State = { resources: [], pending: [] };

/** From the stack's files alone. */
export function newCloudRefusals(cloud: Cloud): string[] {
  return changeRefusals(cloud, NO_CLOUD);
}

export function secretRefusals(cloud: Cloud): readonly string[] {
  const { content, options } = Stack.of(cloud).file();
  // A Pulumi environment may have them.
  if (content.environment) return [];
  return missingPasswords(cloud, cloud, isMap(options.secrets) ? options.secrets : {})?.lines ?? [];
}

/** For a cloud that was deployed from `base`. */
export function refusalsSince(base: Planned, cloud: Cloud, next: Planned): string[] {
  const state = stateOf(
    base.plan.steps.flatMap(({ newState, urn }) => {
      // Without the journal, that update counts as finished.
      const outputs = { ...base.outputs?.get(urn), journal: undefined };
      return newState ? { ...newState, outputs } : [];
    }),
  );
  const planned = new Map(
    next.plan.steps.flatMap(({ newState, urn }) =>
      newState ? [[plannedKey(newState.type, nameOf(urn)), known(newState.inputs)] as const] : [],
    ),
  );
  const ofOptions = changeRefusals(cloud, state);
  if (ofOptions.length > 0) return ofOptions;
  return [
    ...dataRefusals(cloud, state.resources, planned),
    ...state.resources.flatMap(({ inputs, type, urn }) => {
      const now = planned.get(plannedKey(type, nameOf(urn)));
      return (now && machineLoss(nameOf(urn), inputs, now)) ?? [];
    }),
  ];
}

function known(inputs: Inputs = {}): Inputs {
  return Object.fromEntries(
    Object.entries(inputs).filter(
      ([name, value]) => name !== "__defaults" && value !== UNKNOWN && value !== BLINDED,
    ),
  );
}
