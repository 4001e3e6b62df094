import { remember } from "../../../../components/util/once";
import { some } from "../../../../components/util/text";
import { type Fact, verdicts as wordsFor } from "../rules/facts";

/** Every field that the old cloud reports gets a verdict. */

/** A fact has the same words as for a hypervisor. */
export type Verdict = Fact | { readonly blocker: string } | { readonly note: string };

export interface Fields {
  /** The plan has what they mean. */
  readonly carried: string;
  /** The new cloud sets its own, or they have no effect. */
  readonly irrelevant: string;
  /** Called only with a value that isn't empty. */
  readonly judged: Readonly<Record<string, (value: never) => Verdict | undefined>>;
}

const isEmpty = (value: unknown): boolean =>
  value === null || value === "" || (typeof value === "object" && Object.keys(value).length === 0);

/** It never quotes an unknown field's value, which may be a secret. */
export function verdicts({ carried, irrelevant, judged }: Fields, thing: object): Verdict[] {
  const known = `${carried} ${irrelevant}`.split(/\s+/);
  return Object.entries(thing).flatMap(([key, value]): Verdict | [] => {
    if (known.includes(key) || isEmpty(value)) return [];
    if (Object.hasOwn(judged, key)) return judged[key]!(value as never) ?? [];
    return { kind: "unknown", what: `its field ${key}` };
  });
}

/** A project's notes. One line names all things that have the same note. */
export class Notes {
  private readonly subjects = new Map<string, Set<string>>();

  /** @param subject Such as `server web`. */
  add(subject: string, note: string): void {
    remember(this.subjects, note, () => new Set()).add(subject);
  }

  /** For a thing that has no server to block. */
  addAll(subject: string, found: readonly Verdict[]): void {
    for (const blocker of this.sort(subject, found)) this.add(subject, blocker);
  }

  /** Keeps the notes. @returns the blockers. */
  sort(subject: string, found: readonly Verdict[]): string[] {
    const { blockers, notes } = wordsFor(found.filter((each) => "kind" in each));
    for (const each of found)
      if ("note" in each) notes.push(each.note);
      else if ("blocker" in each) blockers.push(each.blocker);
    for (const note of notes) this.add(subject, note);
    return blockers;
  }

  lines(): string[] {
    return [...this.subjects].map(([note, subjects]) => `${some([...subjects], 20)}: ${note}`);
  }
}
