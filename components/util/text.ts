import { remember } from "./once";

/** Text for a terminal. */

/** `1 host`, `2 hosts`. */
export function plural(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
}

/** `a, b, c and 7 more`. */
export function some(items: readonly string[], most = 5): string {
  const more = items.length - most;
  return items.slice(0, most).join(", ") + (more > 0 ? ` and ${more} more` : "");
}

/** A line that users may have written a part of, without what would control a terminal. */
export function printable(line: string): string {
  return line.replace(/\p{Cc}/gu, " ");
}

/** The items by their keys, in the order of the first of each. */
export function grouped<T>(items: readonly T[], keyOf: (item: T) => string): T[][] {
  const groups = new Map<string, T[]>();
  for (const item of items) remember(groups, keyOf(item), () => []).push(item);
  return [...groups.values()];
}

/** Rows as lines, with columns as wide as their widest cells. */
export function columns(rows: readonly (readonly string[])[]): string[] {
  const widths = widthsOf(rows);
  return rows.map((row) => {
    const cells = row.map((cell, i) => cell.padEnd(widths[i]!));
    return cells.join("  ").trimEnd();
  });
}

/** The same with a line under the first row. */
export function table(rows: readonly (readonly string[])[]): string[] {
  const line = widthsOf(rows).map((width) => "-".repeat(Math.min(width, 40)));
  return columns([...rows.slice(0, 1), line, ...rows.slice(1)]);
}

function widthsOf(rows: readonly (readonly string[])[]): number[] {
  return (rows[0] ?? []).map((_, i) => Math.max(...rows.map((row) => row[i]!.length)));
}

/** For a shell. */
export function quoted(value: string): string {
  return `'${value.replaceAll("'", "'\\''")}'`;
}

/** A file of these lines, without the header of those that `up` writes. */
export function textOf(...lines: readonly string[]): string {
  return lines.map((line) => `${line}\n`).join("");
}
