import { remember } from "../../components/util/once";
import type { Change, TextChange } from "./changes";
import { code, type Diff, fenced, hostList, html, SECTION, shortType } from "./text";

/** Changed texts, each once for all hosts that have the same changed lines. Pure. */

export interface Group {
  readonly component: string;
  readonly what: string;
  readonly label: string;
  /** Of the first in `where`. */
  readonly diff: Diff;
  /** Hosts, or the names of resources that are on none. */
  readonly where: string[];
  readonly created: boolean;
  /** The lines around the change differ between them. */
  contextDiffers: boolean;
}

export const isFile = ({ label }: Pick<TextChange, "label">): boolean => label.startsWith("file ");

export function groupsOf(
  changes: readonly Change[],
  wanted: (change: Change, text: TextChange) => boolean,
): Group[] {
  const groups = new Map<string, Group>();
  const keys = new Map<Diff, string>();
  const body = ({ lines }: Diff): string => lines.filter((line) => !isHunk(line)).join("\n");
  for (const change of changes) {
    const { component, host, isSite, name, op, what } = change;
    for (const { diff, label } of change.texts.filter((text) => wanted(change, text))) {
      const created = op === "create";
      // Two services can have the same file, as Nova's on controllers and compute hosts.
      const owner = isFile({ label }) && !created ? [] : [component, what];
      const key = [...owner, label, created, remember(keys, diff, () => changedLines(diff))];
      const group = remember(groups, key.join("\0"), (): Group => ({
        ...{ component, what: isSite ? shortType(change.type) : what, label, diff, created },
        ...{ where: [], contextDiffers: false },
      }));
      group.contextDiffers ||= diff !== group.diff && body(diff) !== body(group.diff);
      if (!group.where.includes(host ?? name)) group.where.push(host ?? name);
    }
  }
  return [...groups.values()];
}

const isHunk = (line: string): boolean => line.startsWith("@@");
const isChanged = (line: string): boolean => /^[-+]/.test(line);

/** Each with its section, because the same line means something else in another. */
function changedLines({ lines }: Diff): string {
  let section = "";
  return lines
    .flatMap((line) => {
      const text = isHunk(line) ? line.replace(/^@@.*?@@ ?/, "") : line.slice(1);
      if (isHunk(line) || SECTION.test(text)) section = text;
      if (!isChanged(line)) return [];
      // An empty line between sections belongs to neither.
      return text === "" ? line : `${section} ${line}`;
    })
    .sort((a, b) => Number(a.length === 1) - Number(b.length === 1))
    .join("\n");
}

export interface Detail {
  /** Most lines of a diff. With 0, only how many were added and removed. */
  readonly lines: number;
  /** Only the changed lines, and their sections. */
  readonly bare?: boolean;
}

export function groupText(group: Group, { bare = false, lines }: Detail): string {
  const { contextDiffers, created, diff, label, what, where } = group;
  const kind = [...(created ? ["new"] : []), ...(isFile(group) ? [] : [what])].join(", ");
  const size = `${kind && `${kind}; `}+${diff.added} −${diff.removed}`;
  const head = `${label} (${size}) on ${hostList(where, String)}`;
  if (lines === 0) return `- ${code(head)}`;
  const { shown, hidden } = cut(bare ? withoutContext(diff) : diff.lines, lines);
  const context = contextDiffers && !bare ? `. The unchanged lines are those of ${where[0]!}` : "";
  return [
    `<details${created ? "" : " open"}><summary>${html(head + context)}</summary>`,
    fenced([...shown, ...(hidden ? [`… ${hidden} more lines`] : [])], "diff"),
    "</details>",
  ].join("\n\n");
}

function withoutContext({ lines }: Diff): string[] {
  const kept = lines
    .map((line) => (isHunk(line) ? line.replace(/^@@.*?@@/, "") : line))
    .filter((line) => isChanged(line) || SECTION.test(line.slice(1)));
  return kept.filter((line, i) => isChanged(line) || isChanged(kept[i + 1] ?? ""));
}

/** A wider line counts as several. */
const WIDTH = 200;

function cut(lines: readonly string[], most: number): { shown: string[]; hidden: number } {
  const shown: string[] = [];
  let used = 0;
  for (const line of lines) {
    const space = most - used;
    if (space <= 0) break;
    const room = space * WIDTH;
    shown.push(
      line.length > room ? `${line.slice(0, room)}… (${line.length - room} more characters)` : line,
    );
    used += Math.max(1, Math.ceil(line.length / WIDTH));
  }
  return { shown, hidden: lines.length - shown.length };
}
