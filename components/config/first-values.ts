import type { Cloud } from "./cloud";
import { DEBIANS_RELEASE, NEWEST_RELEASE } from "./release";
import { isSlowMachine } from "./slow-machine";
import { type Options, valueAt } from "./tree";

/**
 * Options whose default is chosen when a cloud is created, and then stays with that cloud (docs/decisions/0060). The schema has
 * those of a new cloud.
 */

/** By the option's path. */
export type FirstValues = Readonly<Record<string, string | number | boolean>>;

const SLOW = "lab.slowMachine";
const SPARE = "capacity.spareHosts";

const isLab = ({ backend = "lab" }: Options): boolean => backend === "lab";

const hasCompute = ({ hosts }: Options): boolean =>
  Array.isArray(hosts) &&
  hosts.some((host) => [valueAt(host, ["roles"])].flat().includes("compute"));

/** What a cloud has whose record is older than these options. */
export const LATER_OPTIONS: FirstValues = { [SPARE]: 0 };

/** What an empty record stands for. Version 0.5.0 wrote one for a cloud that it took over. */
export const BEFORE_THE_RECORD: FirstValues = {
  release: DEBIANS_RELEASE,
  "security.tls": "off",
  ...LATER_OPTIONS,
};

/** Such a cloud also keeps its old rows until the operator sets a limit. */
export const OLDEST_VALUES: FirstValues = {
  ...BEFORE_THE_RECORD,
  "housekeeping.keepDeletedDays": 36500,
};

/** What is the same on every machine. */
export function newestValues(options: Options = {}): FirstValues {
  return {
    release: NEWEST_RELEASE,
    "security.tls": "required",
    ...(hasCompute(options) && { [SPARE]: 1 }),
    ...(!isLab(options) && { safeDefaults: true }),
  };
}

/** What a new cloud with these options gets. */
export function newCloudValues(options: Options): FirstValues {
  return { ...newestValues(options), ...(isLab(options) && { [SLOW]: isSlowMachine() }) };
}

/** What the state records of a new cloud. */
export function firstValuesIn({
  backend,
  capacity,
  lab,
  release,
  safeDefaults,
  security,
}: Cloud): FirstValues {
  return {
    release,
    "security.tls": security.tls,
    [SPARE]: capacity.spareHosts,
    ...(backend === "lab" ? { [SLOW]: lab.slowMachine } : { safeDefaults }),
  };
}

/** Those of the values that the options don't set. */
export function leftOut(values: FirstValues, options: Options): FirstValues {
  return Object.fromEntries(
    Object.entries(values).filter(([path]) => valueAt(options, path.split(".")) === undefined),
  );
}

/** Whether the options set all of them, so that the state has no say. */
export function setsAll(options: Options): boolean {
  const all = { ...newestValues(options), ...(isLab(options) && { [SLOW]: false }) };
  return Object.keys(leftOut(all, options)).length === 0;
}
