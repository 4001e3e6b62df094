import { scryptSync } from "node:crypto";
import * as os from "node:os";

/** On a Xeon of 2 GHz, the sample takes 44 ms, and a lab with the usual timers takes 1.4 cores at rest (bench/figures.tsv). */
const CORES_PER_MS = 1.4 / 44;
/** What a deployment needs beside that. Chosen. */
const SPARE_CORES = 1.25;

/** Whether a lab's usual checks would leave too little of this machine's processors. */
export function isSlowMachine(
  cores: number = os.availableParallelism(),
  sampleMs: number = Math.min(sample(), sample(), sample()),
): boolean {
  return cores - sampleMs * CORES_PER_MS < SPARE_CORES;
}

/** Processor time, which other programs don't change. No processor has instructions for scrypt. */
function sample(): number {
  const before = process.cpuUsage();
  scryptSync("", "", 16, { N: 1024, r: 8, p: 8 });
  const { system, user } = process.cpuUsage(before);
  return (system + user) / 1000;
}
