import { createTwoFilesPatch, OMIT_HEADERS } from "diff";
import { remember } from "../../components/util/once";

/** Unified diffs, and text that is safe in Markdown. Pure. */

export interface Diff {
  /** Hunks with three lines of context, without the names of files. */
  readonly lines: readonly string[];
  readonly added: number;
  readonly removed: number;
}

/** @returns undefined if the texts are equal. */
export function unifiedDiff(before: string, after: string): Diff | undefined {
  if (before === after) return undefined;
  // Hundreds of hosts can have the same change.
  const ofBefore = remember(diffs, before, () => new Map<string, Diff>());
  return remember(ofBefore, after, () => diffOf(before, after));
}

/** Of an INI file. */
export const SECTION = /^\[[\w .:-]+\]$/;

const diffs = new Map<string, Map<string, Diff>>();

function diffOf(before: string, after: string): Diff {
  const options = { context: 3, headerOptions: OMIT_HEADERS };
  const lines = createTwoFilesPatch("", "", before, after, "", "", options)
    .replace(/\n$/, "")
    .split("\n");
  // As git names a function: three lines of context seldom reach the section of an option.
  const old = before.split("\n");
  const withSection = (line: string): string => {
    const start = /^@@ -(\d+)/.exec(line)?.[1];
    if (start === undefined) return line;
    const section = old.findLast((each, i) => i < Number(start) - 1 && SECTION.test(each));
    return section === undefined ? line : `${line} ${section}`;
  };
  return {
    lines: lines.map(withSection),
    added: lines.filter((line) => line.startsWith("+")).length,
    removed: lines.filter((line) => line.startsWith("-")).length,
  };
}

// ---- Markdown ---------------------------------------------------------------------------------------------------

/**
 * What nobody sees, and what would show text in another order than it is in: control characters (a tab and the end of a
 * line are none) and Unicode's marks of direction and width.
 */
const UNSEEN = /(?![\n\t])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** What cannot be seen, as it would be written in a program. */
function visible(text: string): string {
  return text.replace(
    UNSEEN,
    (character) => `\\u${(character.codePointAt(0) ?? 0).toString(16).padStart(4, "0")}`,
  );
}

/** Text in a line of Markdown or a cell of a table, that means nothing but itself: no link, mention, tag or second cell. */
export function code(text: string): string {
  const plain = visible(text.replaceAll(/[\n\t]/g, " ")).replaceAll("|", "\\|");
  const longest = Math.max(0, ...[...plain.matchAll(/`+/g)].map(([run]) => run.length));
  const fence = "`".repeat(longest + 1);
  const pad = plain === "" || plain.startsWith("`") || plain.endsWith("`") ? " " : "";
  return `${fence}${pad}${plain}${pad}${fence}`;
}

/** The same without the look of code: in a cell, and in HTML. */
export function html(text: string): string {
  return visible(text.replaceAll(/[\n\t]/g, " ")).replaceAll(
    /(?!: )[^a-zA-Z0-9 ./,;()'+−→…-]/gu,
    (character) => `&#${character.codePointAt(0) ?? 0};`,
  );
}

/** Lines in a block that none of them can end. */
export function fenced(lines: readonly string[], language: string): string {
  const text = lines.map(visible);
  const longest = Math.max(
    2,
    ...text.flatMap((line) => [...line.matchAll(/`+/g)].map(([run]) => run.length)),
  );
  const fence = "`".repeat(longest + 1);
  return [`${fence}${language}`, ...text, fence].join("\n");
}

/** @param rows Their cells are Markdown already. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  return [head, head.map(() => "---"), ...rows].map((row) => `| ${row.join(" | ")} |`).join("\n");
}

export function short(text: string, most: number): string {
  return text.length > most ? `${text.slice(0, most)}…` : text;
}

/** As Pulumi's own display has it: `openstack:identity:Project`. */
export const shortType = (type: string): string => type.replace(/\/\w+:/, ":");

const MOST_HOSTS = 12;

export function hostList(hosts: readonly string[], format = code): string {
  const more = hosts.length - MOST_HOSTS;
  return `${hosts.slice(0, MOST_HOSTS).map(format).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}
