import type { Configuration } from "../../config";
import { namedValues, type OptionChange, optionChanges } from "./differences";
import type { Difference, Meaning } from "./meaning";

/**
 * A change is refused unless its option says that it is safe, or the stack consents to it by name. A consent describes the stack as it
 * is, so one that is left in the file allows no later change (docs/decisions/0071). Pure.
 */

const UNDO = "undo the change";

/** What this change of the option means, between these two configurations. */
function kindOf(
  change: OptionChange,
  before: Configuration,
  after: Configuration,
): Meaning["kind"] {
  const { kind = "refused", when } = change.meaning ?? {};
  return !when || when.holds(change, before, after) ? kind : "restarts";
}

/** The entry of `consent` that allows it. */
export function consentTo({ name, now }: Difference): string {
  return now === undefined ? `remove ${name}` : `set ${name} to ${shown(now)}`;
}

export const askFor = (entry: string): string =>
  `Fix: ${UNDO}, or consent to it: add "${entry}" to the option consent`;

export function optionRefusals(before: Configuration, after: Configuration): string[] {
  return optionChanges(before, after).flatMap((change) => {
    const { meaning, name, now, was } = change;
    const kind = kindOf(change, before, after);
    if (kind === "consent" && !after.consent?.includes(consentTo(change)))
      return `${name}: ${now === undefined ? "without it" : `with ${shown(now)}${was === undefined ? "" : ` instead of ${shown(was)}`}`}, ${meaning!.effect}. ${askFor(consentTo(change))}`;
    if (kind !== "refused") return [];
    const reason =
      meaning?.effect ?? "this version doesn't know what that means for a running cloud";
    return was === undefined
      ? `${name}: it can't be set: ${reason}. Fix: ${UNDO}`
      : `${name}: it can't change from ${shown(was)} to ${shown(now ?? "none")}: ${reason}. Fix: set it to ${shown(was)}`;
  });
}

/** Entries that the stack contradicts. They would allow a change that nobody has reviewed. */
export function staleConsents(configuration: Configuration): string[] {
  const { consent = [] } = configuration;
  const values = consent.length > 0 ? namedValues(configuration) : new Map<string, unknown>();
  const made = new Set([...values].map(([name, now]) => consentTo({ name, now, was: undefined })));
  return consent
    .filter((entry) =>
      entry.startsWith("remove ")
        ? values.has(entry.slice("remove ".length))
        : entry.startsWith("set ") && !made.has(entry),
    )
    .map(staleConsent);
}

export const staleConsent = (entry: string): string =>
  `consent: the stack doesn't make the change "${entry}". Fix: remove that entry`;

function shown(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}
