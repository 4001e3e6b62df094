import type { Counts } from "../../results/results";
import { FIRST, LAST, SCENARIOS } from "./catalogue";

/** The order of a run: labs, scenarios, and health between them. The lab is behind an interface, so a unit test can follow it. */

export interface SharedLab {
  /** `first-up` has passed there, and no scenario has spent it. */
  readonly isUsable: boolean;
  /** An empty project, instead of the one that there is. */
  create(): Promise<void>;
  /** Whether it now has what the scenario needs, and is healthy. */
  prepare(name: string, isHealthy: boolean): Promise<boolean>;
  run(name: string): Promise<Counts>;
  isHealthy(): Promise<boolean>;
  /** After a scenario that passed and left it healthy. */
  settle(name: string): void;
}

export interface Report {
  /** A failure outside of the scenario's own tests. */
  fail(name: string, expected: string): void;
  result(name: string, counts: Counts, seconds: number): void;
}

/** It goes on after a failed scenario, as long as the lab is healthy. @returns those that it didn't get to. */
export async function runAll(
  names: readonly string[],
  lab: SharedLab,
  report: Report,
): Promise<string[]> {
  let isHealthy = false;
  const attempt = async (name: string): Promise<boolean> => {
    if (name === FIRST) await lab.create();
    else if (name !== LAST && !(await lab.prepare(name, isHealthy))) {
      // That says nothing about the scenario, so its result stays.
      report.fail(name, "the lab has what it needs, and is healthy");
      return false;
    }
    const began = Date.now();
    const counts = await lab.run(name);
    const isGone = name === LAST || (name === FIRST && counts.failed > 0);
    isHealthy = !isGone && (await lab.isHealthy());
    const isSick = !isGone && !isHealthy;
    if (isSick) report.fail(name, "the lab is healthy afterwards");
    const failed = counts.failed + Number(isSick);
    report.result(name, { ...counts, failed }, (Date.now() - began) / 1000);
    if (isHealthy && failed === 0) lab.settle(name);
    // The next one gets a new lab anyway.
    return isHealthy || name === LAST || SCENARIOS[name]!.spendsLab === true;
  };
  for (const [i, name] of names.entries()) {
    const needsLab = name !== FIRST && name !== LAST && !lab.isUsable;
    if (needsLab && !(await attempt(FIRST))) return names.slice(i);
    if (!(await attempt(name))) return names.slice(i + 1);
  }
  return [];
}
