import * as path from "node:path";
import { PACKAGE } from "../components/util/paths";
import { table } from "../tools/architecture";

/** The newest result of each fault, for each kind of timers. A row begins with the timers, the fault and its outage. */
export const FAULT_TABLE = path.join(PACKAGE, "bench/faults.tsv");

type Row = readonly string[];

const rowsOf = (text: string): Row[] =>
  text
    .trimEnd()
    .split("\n")
    .map((line) => line.split("\t"));

/** The table with this row in place of its former one. After the common faults, the longest outage comes first. */
export function withRow(text: string, row: Row, common: readonly string[]): string {
  const [head, ...former] = rowsOf(text);
  const others = former.filter(([timers, fault]) => timers !== row[0] || fault !== row[1]);
  const rank = ([, fault]: Row): number => [...common, fault].indexOf(fault);
  const rows = [...others, row.map((cell) => cell.replaceAll("**", ""))].toSorted(
    (a, b) =>
      b[0]!.localeCompare(a[0]!) || rank(a) - rank(b) || parseFloat(b[2]!) - parseFloat(a[2]!),
  );
  return [head!, ...rows].map((cells) => `${cells.join("\t")}\n`).join("");
}

/** For docs/faults.md: the rows with the timers of real servers, without their commits. */
export function faultsOfServers(text: string): string {
  const [head, ...rows] = rowsOf(text);
  const shown = (cells: Row): Row => cells.slice(1, -1);
  return table(shown(head!), rows.filter(([timers]) => timers === "servers").map(shown));
}
