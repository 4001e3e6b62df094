import type { Configuration } from "../../config";

/** The words in which table.ts says what the change of an option means for a running cloud. */

export interface Difference {
  /** With the names of list entries and keys: `providerNetworks.lan.shared`. */
  readonly name: string;
  /** Undefined where the option or entry is added. */
  readonly was: unknown;
  /** Undefined where it is removed. */
  readonly now: unknown;
}

export interface Condition {
  /** For the manual, such as "to lower it". */
  readonly text: string;
  readonly holds: (difference: Difference, before: Configuration, after: Configuration) => boolean;
}

export class Meaning {
  /**
   * @param kind `guarded` is refused unless it follows a procedure, which another guard checks.
   * @param effect What would happen. For `guarded`, the page of the manual.
   * @param when Any other change of the option only restarts.
   */
  constructor(
    readonly kind: "harmless" | "restarts" | "consent" | "refused" | "guarded",
    readonly effect = "",
    readonly when?: Condition,
  ) {}
}

/** By the option's name. `*` stands for each network or role, and `WHOLE` for a block or list entry that is added or removed. */
export interface Meanings {
  readonly [name: string]: Meaning | Meanings;
}

export const WHOLE = "";

const each = (names: string, meaning: Meaning): Meanings =>
  Object.fromEntries(names.split(/\s+/).map((name) => [name, meaning]));

/** No daemon restarts, and nothing is lost. @param names With spaces between them. */
export const harmless = (names: string): Meanings => each(names, new Meaning("harmless"));

/** Daemons may restart, which the preview names. Nothing is lost. */
export const restarts = (names: string): Meanings => each(names, new Meaning("restarts"));

/** The stack has to name the change in `consent`. */
export const needsConsent = (names: string, effect: string, when?: Condition): Meanings =>
  each(names, new Meaning("consent", effect, when));

export const refused = (names: string, effect: string, when?: Condition): Meanings =>
  each(names, new Meaning("refused", effect, when));

export const guarded = (names: string, page: string): Meanings =>
  each(names, new Meaning("guarded", page));

export const removed: Condition = { text: "to remove it", holds: ({ now }) => now === undefined };

export const changedOrRemoved: Condition = {
  text: "to change or remove it",
  holds: ({ was }) => was !== undefined,
};

export const lowered: Condition = {
  text: "to lower it",
  holds: ({ was, now = 0 }) => typeof was === "number" && Number(now) < was,
};

export const switchedOff: Condition = {
  text: "to switch it off",
  holds: ({ was, now }) => was === true && now !== true,
};

/** The condition, but only in some clouds or for some names. @param text Empty for an exception that the manual can do without. */
export function also(first: Condition, text: string, holds: Condition["holds"]): Condition {
  return {
    text: [first.text, text].filter(Boolean).join(", "),
    holds: (...args) => first.holds(...args) && holds(...args),
  };
}
