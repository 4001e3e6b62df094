import { Meaning, type Meanings } from "../../../components/guards/changes/meaning";
import { MEANINGS } from "../../../components/guards/changes/table";
import { table } from "../../../tools/architecture";

/** Each option's meaning, by its path. */
export function meaningsIn(known: Meanings = MEANINGS, path = ""): [string, Meaning][] {
  return Object.entries(known).flatMap(([name, each]) => {
    const own = [path, name].filter(Boolean).join(".");
    return each instanceof Meaning ? [[own, each] as [string, Meaning]] : meaningsIn(each, own);
  });
}

/** The tables of docs/changes.md. */
export function meaningTables(): Record<string, string> {
  const of = (kind: Meaning["kind"], title: string): string => {
    const alike = new Map<Meaning, string[]>();
    for (const [path, meaning] of meaningsIn().filter(([, each]) => each.kind === kind))
      alike.set(meaning, [...(alike.get(meaning) ?? []), `\`${path}\``]);
    return table(
      ["Option", "When", title],
      [...alike].map(([{ effect, when }, paths]) => [paths.join(", "), when?.text ?? "", effect]),
    );
  };
  return { consent: of("consent", "What happens"), refused: of("refused", "Why") };
}
