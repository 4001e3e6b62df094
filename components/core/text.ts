/** Text for a terminal. */

/** `1 host`, `2 hosts`. */
export function plural(number: number, noun: string): string {
  return `${number} ${noun}${number === 1 ? "" : "s"}`;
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
