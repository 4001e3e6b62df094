import { isDeepStrictEqual } from "node:util";
import type { Configuration } from "../../config";
import { isMap, type Options } from "../../config/tree";
import { type Difference, Meaning, type Meanings, WHOLE } from "./meaning";
import { MEANINGS } from "./table";

/** The options in which two configurations differ. Pure. */

export interface OptionChange extends Difference {
  /** Undefined if the table lacks the option. */
  readonly meaning: Meaning | undefined;
}

export function optionChanges(before: Configuration, after: Configuration): OptionChange[] {
  return compare("", MEANINGS, asOptions(before), asOptions(after));
}

/** Each value and list entry, by the name that a difference would have. */
export function namedValues(configuration: Configuration): Map<string, unknown> {
  const within = (name: string, value: unknown): [string, unknown][] =>
    Object.entries(partsOf(value) ?? {}).flatMap(([key, part]) =>
      part === undefined ? [] : [[joined(name, key), part], ...within(joined(name, key), part)],
    );
  return new Map(within("", asOptions(configuration)));
}

function compare(
  name: string,
  known: Meaning | Meanings | undefined,
  was: unknown,
  now: unknown,
): OptionChange[] {
  if (isDeepStrictEqual(was, now)) return [];
  // An option of an earlier version.
  if (!known) return now === undefined ? [] : [{ name, was, now, meaning: undefined }];
  const isOption = known instanceof Meaning;
  const isList = Array.isArray(was ?? now);
  const whole = isOption || isList ? undefined : (known[WHOLE] as Meaning | undefined);
  if (whole && (was === undefined || now === undefined))
    return [{ name, was, now, meaning: whole }];
  const [old, next] = [partsOf(was), partsOf(now)];
  if (!old && !next) return [{ name, was, now, meaning: isOption ? known : undefined }];
  return Object.keys({ ...old, ...next }).flatMap((key) =>
    compare(
      joined(name, key),
      isOption || isList ? known : Object.hasOwn(known, key) ? known[key] : known["*"],
      old?.[key],
      next?.[key],
    ),
  );
}

const joined = (name: string, key: string): string => (name ? `${name}.${key}` : key);

/** Servers of two projects can have one name. */
const keyOf = ({ alias, cidr, disk, name, project, to }: Options): string =>
  [project, name ?? cidr ?? disk ?? alias ?? to].filter(Boolean).map(String).join("/");

/** A list is compared by its entries, whatever their order. */
function partsOf(value: unknown): Options | undefined {
  if (!Array.isArray(value)) return isMap(value) ? value : undefined;
  return Object.fromEntries(
    value.map((each: unknown) => [isMap(each) ? keyOf(each) : String(each), each]),
  );
}

/** Under the names of the stack file, and without what only follows from other options. */
function asOptions(configuration: Configuration): Options {
  const { hosts, inventory, lab, networks } = configuration;
  return {
    ...omit(configuration, "catalogue fixes layout lock none project stack update"),
    hosts: hosts.map((host) => ({
      ...omit(host, "fullName otherNetworks ports"),
      bmc: host.bmc && omit(host.bmc, "authority"),
      nics: host.ports,
    })),
    inventory: { ...omit(inventory, "bastion"), ssh: { bastion: inventory.bastion } },
    lab: omit(lab, "machineAddresses"),
    networks: Object.fromEntries(
      Object.entries(networks).map(([name, network]) => [name, omit(network, "prefix")]),
    ),
  };
}

function omit(map: object, names: string): Options {
  const left = names.split(" ");
  return Object.fromEntries(Object.entries(map).filter(([name]) => !left.includes(name)));
}
