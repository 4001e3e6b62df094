import { leftOut, setsAll } from "../../components/config/first-values";
import { readState } from "../../components/core/state";
import { firstValues } from "../../components/guards/first-values";
import { ENOUGH_DAYS } from "../../components/guards/rules";
import { stackSource } from "../project/stack";
import { writeOption } from "../project/stack-edit";

/** Two weeks before the warnings begin, so that a weekly job comes first. One with a short life is due after half of it. */
export function isDue(end: Date, start = new Date(0)): boolean {
  const half = (end.getTime() - start.getTime()) / 2;
  return end.getTime() - Date.now() < Math.min(half, (ENOUGH_DAYS + 14) * 86_400_000);
}

/** Writes down what a new cloud gets, such as TLS and the newest release, for all that read the stack without its state. */
export function secureNewCloud(stack: string): void {
  const { raw } = stackSource(stack);
  if (setsAll(raw)) return;
  // The stack may have been created since this command began.
  const values = leftOut(firstValues(readState(stack), raw), raw);
  for (const [path, value] of Object.entries(values)) writeOption(stack, path.split("."), value);
}
