import type { Cloud } from "../config";
import {
  BEFORE_THE_RECORD,
  type FirstValues,
  LATER_OPTIONS,
  leftOut,
  newCloudValues,
  newestValues,
  OLDEST_VALUES,
} from "../config/first-values";
import { DEBIANS_RELEASE } from "../config/release";
import { type Options, withValue } from "../config/tree";
import { sdk } from "../util/sdk";
import { CLOUD, isOfCloud, type State } from "../core/state";
import { REFUSED } from "./messages";
import { skipped } from "./skip";

/** What the state says of the options that a stack leaves out. */

/** For a preview with an empty state that stands in for the real one: the values, as JSON. */
export const FIRST_VALUES = "OPENSTACK_HA_FIRST_VALUES";

/** Whether this is such a preview. Its caller compares the plan with what is deployed. */
export function standsIn(state: State): boolean {
  return FIRST_VALUES in process.env && !recordedValues(state) && sdk().runtime.isDryRun();
}

/** Undefined for a new cloud. Empty for one that is older than this record. */
export function recordedValues({ resources }: State): FirstValues | undefined {
  const record = resources.find(({ type }) => type === CLOUD)?.outputs?.firstValues;
  if (record) return record as FirstValues;
  return resources.some((each) => each.custom && isOfCloud(each)) ? {} : undefined;
}

export function firstValues(state: State, options: Options): FirstValues {
  const given = process.env[FIRST_VALUES];
  const recorded = recordedValues(state);
  if (!recorded) return given ? (JSON.parse(given) as FirstValues) : newCloudValues(options);
  // Version 0.5.0 recorded an end of the certificates, which would stop the cloud.
  const values = withValue(recorded, ["security.certificatesUntil"], undefined);
  return Object.keys(values).length > 0 ? { ...LATER_OPTIONS, ...values } : OLDEST_VALUES;
}

/** @throws Error if it is unclear whether the cloud is new. */
export function checkFirstValues(cloud: Cloud, state: State, options: Options): void {
  const refusals = forgottenRefusals(cloud, state, options);
  if (refusals.length > 0) throw new Error([REFUSED, ...refusals].join("\n"));
  const warning = unwrittenWarning(state, options);
  if (warning) void sdk().log.warn(warning);
}

/** Existing servers may still run the cloud of a state that was forgotten. Only the precheck would notice. */
function forgottenRefusals({ backend }: Cloud, state: State, options: Options): string[] {
  if (backend !== "inventory" || recordedValues(state) || process.env[FIRST_VALUES]) return [];
  const open = Object.keys(leftOut({ release: "", "security.tls": "" }, options));
  if (open.length === 0 || !skipped().includes("precheck")) return [];
  const { release } = newestValues();
  return [
    `${open.join(", ")}: without the precheck, the hosts may run a cloud that the state has forgotten. Fix: set what they run (${DEBIANS_RELEASE} and off, if the stack never set them), or ${release!} and required for a new cloud`,
  ];
}

/** A pull request's report and `config check` have no state. Undefined if they come to the same cloud without it. */
function unwrittenWarning(state: State, options: Options): string | undefined {
  const open = Object.entries(leftOut(recordedValues(state) ?? {}, options)).filter(
    ([path]) => path in newestValues(options),
  );
  const assumed: FirstValues = { ...BEFORE_THE_RECORD, safeDefaults: false };
  if (open.every(([path, value]) => value === assumed[path])) return undefined;
  const settings = open.map(([path, value]) => `${path} to "${value}"`).join(", ");
  return `only the state has what this cloud began with, so the report of a pull request plans another cloud. Fix: set ${settings}`;
}
