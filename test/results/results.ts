import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { PACKAGE } from "../../components/util/paths";
import { hasChanged } from "./git";
import type { Described } from "./suites";

/** The newest result of each scenario and suite. A run notes it in a file that git ignores, so no run changes the checkout. */

export const SAVED = path.join(__dirname, "results.tsv");
export const NOTED = path.join(PACKAGE, ".cache/results.tsv");

const COLUMNS = [
  "kind",
  "name",
  "result",
  "tests",
  "commit",
  "date",
  "minutes",
  "machine",
  "remark",
] as const;
export type Result = Readonly<Record<(typeof COLUMNS)[number], string>>;
export type Kind = "scenario" | "suite";

export type Counts = Readonly<Record<"failed" | "passed" | "skipped", number>>;

export function read(file: string): Result[] {
  const lines = fs.existsSync(file) ? fs.readFileSync(file, "utf8").split("\n") : [];
  return lines
    .filter((line) => line !== "" && !line.startsWith("kind\t"))
    .map((line) => {
      const cells = line.split("\t");
      return Object.fromEntries(COLUMNS.map((name, i) => [name, cells[i] ?? ""])) as Result;
    });
}

const lineOf = (result: Result): string =>
  `${COLUMNS.map((name) => result[name])
    .join("\t")
    .trimEnd()}\n`;

export const textOf = (results: readonly Result[]): string =>
  `${COLUMNS.join("\t")}\n${results.map(lineOf).sort().join("")}`;

/** One for each name: that of the latest date, and of one day the last. */
export function newestOf(results: readonly Result[]): Result[] {
  const byDate = results.toSorted((a, b) => a.date.localeCompare(b.date));
  return [...new Map(byDate.map((each) => [`${each.kind} ${each.name}`, each])).values()];
}

export const known = (): Result[] => newestOf([...read(SAVED), ...read(NOTED)]);

export const newest = (
  kind: Kind,
  name: string,
  results: readonly Result[] = known(),
): Result | undefined => results.find((each) => each.kind === kind && each.name === name);

export const isOlder = ({ commit }: Result, { covers }: Described): boolean =>
  hasChanged(covers, commit);

export const isCurrentPass = (result: Result | undefined, described: Described): boolean =>
  result?.result === "passed" && !isOlder(result, described);

/** A run that has skipped a test is no pass. */
export const verdictOf = ({ failed, passed, skipped }: Counts): string =>
  failed > 0 ? "failed" : skipped > 0 || passed === 0 ? "incomplete" : "passed";

/** It appends, because suites run side by side. */
export function note(
  kind: Kind,
  name: string,
  commit: string,
  counts: Counts,
  seconds: number,
): void {
  const { failed, passed, skipped } = counts;
  const processor = os.cpus()[0]?.model.replace(/\((R|TM)\)| CPU| Processor/g, "") ?? os.arch();
  fs.mkdirSync(path.dirname(NOTED), { recursive: true });
  fs.appendFileSync(
    NOTED,
    lineOf({
      kind,
      name,
      result: verdictOf(counts),
      tests: `${passed} of ${passed + failed + skipped}`,
      commit: commit.slice(0, 8),
      date: new Date().toISOString().slice(0, 10),
      minutes: String(Math.ceil(seconds / 60)),
      machine: `${os.availableParallelism()} × ${processor}`,
      remark: "",
    }),
  );
}
