import type { Say } from "./tools";

/** What was compared on the way of a disk, and what could not be. */
export interface Proof {
  readonly checked: readonly string[];
  readonly unchecked: readonly string[];
}

export const checked = (...lines: readonly string[]): Proof => ({ checked: lines, unchecked: [] });
export const unchecked = (...lines: readonly string[]): Proof => ({
  checked: [],
  unchecked: lines,
});

export const joined = (...proofs: readonly Proof[]): Proof => ({
  checked: proofs.flatMap((each) => each.checked),
  unchecked: proofs.flatMap((each) => each.unchecked),
});

export function report(say: Say, name: string, proof: Proof): void {
  for (const line of proof.checked) say(`${name}: checked: ${line}`);
  for (const line of proof.unchecked) say(`${name}: not checked: ${line}`);
}
