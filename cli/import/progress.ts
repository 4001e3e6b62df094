import type { Copied, Progress } from "../operations/blocks/copy";
import { amount, GIB, gib, MIB, type Say } from "./tools";

/** The steps double from the first to the last size: early progress, and few lines for a large disk. */
const [FIRST_BYTES, MOST_BYTES] = [256 * MIB, 4 * GIB];

export function progressOf(name: string, say: Say): Progress {
  let [next, before] = [FIRST_BYTES, 0];
  return (done, of) => {
    // The next copy of the same disk.
    if (done < before) next = FIRST_BYTES;
    before = done;
    if (done < next) return;
    say(`${name}: copied ${gib(next)} of ${gib(of)}`);
    next += Math.min(next, MOST_BYTES);
  };
}

/** Reports what an interrupted copy has saved this one. */
export function sayKept(name: string, say: Say, { proven, sent }: Copied): void {
  if (sent < proven) say(`${name}: kept ${amount(proven - sent)} of an earlier copy`);
}

/** Gives an error the disk's name, and advice unless it has some. */
export async function copying<T>(name: string, work: () => Promise<T>, otherwise = ""): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const { message } = error as Error;
    if (message.includes("Fix:")) throw error;
    throw new Error(
      `the copy of ${name} failed: ${message.replace(/[.\s]+$/, "")}. Fix: run the command again${otherwise}`,
      { cause: error },
    );
  }
}
