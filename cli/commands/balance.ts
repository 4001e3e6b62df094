import { columns, plural, printable } from "../../components/util/text";
import { capacityProgram } from "../operations/capacity/program";
import { Problem } from "../outcome";
import type { Stack } from "../project/open";
import { announce, confirm } from "../terminal";

interface Options {
  readonly apply?: boolean;
  readonly json?: boolean;
  readonly yes?: boolean;
}

/** The shares of the source and the destination. */
type Pair = readonly [number, number];

/** Of job/mover.py. */
interface Plan {
  readonly moves: readonly (Readonly<
    Record<"from" | "id" | "name" | "project" | "reason" | "to", string>
  > &
    Readonly<Record<"after" | "before", Pair>>)[];
  /** Between the busiest and the idlest host. */
  readonly spread: Readonly<Record<"after" | "before", Record<"memory" | "processors", number>>>;
  readonly isMeasured: boolean;
  readonly waitsFor: string | null;
}

const points = (share: number): number => Math.round(100 * share);
const pair = ([from, to]: Pair): string => `${points(from)} and ${points(to)} %`;

function planLines({ isMeasured, moves, spread: { after, before } }: Plan): string[] {
  const rows = moves.map((move) => [
    ...[`${move.project}/${move.name}`, move.from, move.to, move.reason].map(printable),
    ...[move.before, move.after].map(pair),
  ]);
  const gap = (what: "memory" | "processors"): string =>
    `${points(before[what])}${moves.length > 0 ? ` -> ${points(after[what])}` : ""} % of its ${what}`;
  return [
    ...(moves.length > 0
      ? columns([["server", "from", "to", "evens out", "before", "after"], ...rows])
      : ["No move would even out the hosts."]),
    "",
    `The busiest host is ahead of the idlest by ${gap("memory")}, and by ${gap("processors")}.`,
    ...(isMeasured
      ? []
      : ["Without monitoring, a server counts with all processors of its flavor."]),
  ];
}

export async function run(stack: Stack, { apply, json, yes }: Options): Promise<void> {
  const cloud = stack.cloud();
  announce(cloud);
  const program = capacityProgram(cloud);
  const plan = await program.ask<Plan>(["moves"]);
  const { moves, waitsFor } = plan;
  console.log(json ? JSON.stringify(plan, null, 2) : planLines(plan).join("\n"));
  if (moves.length === 0) return;
  if (!apply) {
    console.error("To make these moves, add --apply.");
    return;
  }
  if (waitsFor)
    throw new Problem(printable(`nothing moves while ${waitsFor}. Fix: try again later`));
  if (yes ?? (await confirm(`Migrate ${plural(moves.length, "server")} live, one at a time?`)))
    await program.run(["move"], moves, console.log);
}
