import * as fs from "node:fs";
import { cleanCommit } from "./git";
import { DECLARED, PAGE, pageWith } from "./page";
import { isOlder, known, newest, note, NOTED, SAVED, textOf } from "./results";
import { SUITES } from "./suites";

const HELP = `The newest result of each scenario and suite.

  tools/results         print them, and which are older than the code that they cover. Fails unless all are current passes
  tools/results save    write this checkout's runs to test/results/results.tsv and docs/tested.md, for a commit
  tools/results note SUITE COMMIT STATUS SECONDS PASSED FAILED SKIPPED    for tools/test, which began at COMMIT`;

function show(): number {
  const results = known();
  const current = DECLARED.filter((each) => {
    const found = newest(each.kind, each.name, results);
    const isOld = found !== undefined && isOlder(found, each);
    const words = found ? [found.result, found.date, found.commit] : ["no result"];
    console.log(
      `${each.kind.padEnd(9)}${each.name.padEnd(18)}${words.join("  ")}${isOld ? "  older than its code" : ""}`,
    );
    return found?.result === "passed" && !isOld;
  });
  console.log(`${current.length} of ${DECLARED.length} have passed with today's code`);
  return current.length === DECLARED.length ? 0 : 1;
}

function save(): void {
  const results = known().filter(({ kind, name }) =>
    DECLARED.some((each) => each.kind === kind && each.name === name),
  );
  fs.writeFileSync(SAVED, textOf(results));
  fs.writeFileSync(PAGE, pageWith(fs.readFileSync(PAGE, "utf8"), results));
  fs.rmSync(NOTED, { force: true });
}

function noteSuite([name = "", commit, ...words]: readonly string[]): void {
  const [status, seconds, passed, failed, skipped] = words.map(Number);
  if (skipped === undefined || words.some((word) => !/^\d+$/.test(word)))
    throw new Error(`expected five numbers, got ${words.join(" ")}. Fix: see tools/results --help`);
  // The fast tier and the lists of scenarios have no result of their own.
  if (!Object.hasOwn(SUITES, name) || commit === undefined || commit !== cleanCommit()) return;
  const isBroken = status !== 0 && skipped === 0;
  const counts = { passed: passed!, failed: Math.max(failed!, Number(isBroken)), skipped };
  note("suite", name, commit, counts, seconds!);
}

const [verb, ...args] = process.argv.slice(2);
if (verb === undefined) process.exitCode = show();
else if (verb === "save") save();
else if (verb === "note") noteSuite(args);
else {
  console.log(HELP);
  process.exitCode = verb === "--help" ? 0 : 2;
}
