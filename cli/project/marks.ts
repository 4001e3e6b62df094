import * as yaml from "yaml";
import { formatPath, type Mistake } from "../../components/config/errors";
import type { Path } from "../../components/config/tree";
import { parseYaml } from "../../components/config/yaml";

/** The comments that `init` writes above a gap or a guess. */

export const FILL_IN = "FILL IN";
export const CHECK = "CHECK";

const MARK = new RegExp(String.raw`^[ \t-]*# (${FILL_IN}|${CHECK}): (.*)`, "gm");

interface Entry {
  readonly offset: number;
  readonly path: Path;
  readonly isEmpty: boolean;
}

/** A gap is open while its option is empty, and a guess while its comment is there. */
export function openMarks(text: string, file: string): Mistake[] {
  const marks = [...text.matchAll(MARK)];
  if (marks.length === 0) return [];
  const entries = entriesOf(parseYaml(text, file).document.contents, []);
  return marks.flatMap(({ index, 1: kind, 2: question = "" }) => {
    const entry = entries.find(({ offset }) => offset > index);
    if (!entry || (kind === FILL_IN && !entry.isEmpty)) return [];
    const path = entry.path[0] === "config" ? entry.path.slice(1) : entry.path;
    return {
      place: `${file}:${text.slice(0, index).split("\n").length}`,
      path: formatPath(path).replace(/^[\w.-]+:/, ""),
      what: `${kind!}: ${question.trim().replace(/[.?]$/, "")}`,
      fix: kind === FILL_IN ? "set it" : "correct it if needed, and delete this comment",
    };
  });
}

/** The keys of all maps, in the order of the file. */
function entriesOf(node: unknown, path: Path): Entry[] {
  if (yaml.isSeq(node)) return node.items.flatMap((item, i) => entriesOf(item, [...path, i]));
  if (!yaml.isMap(node)) return [];
  return node.items.flatMap(({ key, value }) => {
    const own = [...path, String(key)];
    const isEmpty = !value || (yaml.isScalar(value) && (value.value ?? "") === "");
    return [{ offset: (key as yaml.Node).range![0], path: own, isEmpty }, ...entriesOf(value, own)];
  });
}
