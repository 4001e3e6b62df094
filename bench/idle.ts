import * as fs from "node:fs";
import { labStack, option, sleep } from "../test/support/lab";
import { program } from "../tools/program";
import { largest, processes, sum, totals } from "./usage";

/**
 * What a lab costs while nobody uses it: processors, by unit, and new processes. Run nothing else meanwhile.
 *
 *   npm run bench:idle -- [--stack dev] [--minutes 2]
 */

const secondsOf = (group: string): number =>
  Number(/^usage_usec (\d+)/.exec(fs.readFileSync(`${group}/cpu.stat`, "utf8"))![1]) / 1e6;

function unitsIn(group: string): (readonly [name: string, seconds: number])[] {
  try {
    if (/\.(service|scope)$/.test(group))
      return [[group.replace(/.*\/|(@.*)?\.service$/g, ""), secondsOf(group)]];
    return fs
      .readdirSync(group, { withFileTypes: true })
      .flatMap((each) => (each.isDirectory() ? unitsIn(`${group}/${each.name}`) : []));
  } catch (error) {
    // A timer's unit has just ended.
    if (["ENOENT", "ENODEV"].includes((error as NodeJS.ErrnoException).code ?? "")) return [];
    throw error;
  }
}

/** Seconds of CPU time by unit. Each host's own group counts only for what its units leave over. */
function used(stack: string): Map<string, number> {
  const [, root] = /^\S+ (\S+) cgroup2 /m.exec(fs.readFileSync("/proc/mounts", "utf8")) ?? [];
  const lab = `${root!}/osha-${stack}`;
  const units = unitsIn(lab);
  const merging = processes().filter(({ name }) => name === "ksmd");
  return new Map([
    ...totals(units),
    ["the rest", secondsOf(lab) - sum(units.map(([, each]) => each))],
    ["page merging", sum(merging.map((each) => each.seconds))],
  ]);
}

const started = (): number =>
  Number(/^processes (\d+)/m.exec(fs.readFileSync("/proc/stat", "utf8"))![1]);

async function main(): Promise<void> {
  const [stack, seconds] = [labStack(), 60 * Number(option("minutes", "2"))];
  const [before, count] = [used(stack), started()];
  await sleep(1000 * seconds);
  const cores = totals(
    [...used(stack)].map(([name, now]) => [name, (now - (before.get(name) ?? 0)) / seconds]),
  );
  console.log(`${sum(cores.map(([, each]) => each)).toFixed(2)} cores: ${largest(cores, 25, 3)}`);
  console.log(`${((started() - count) / seconds).toFixed(0)} new processes and threads a second`);
}

program(main);
