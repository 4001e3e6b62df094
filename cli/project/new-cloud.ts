import { leftOut, setsAll } from "../../components/config/first-values";
import { readState } from "../../components/core/state";
import { firstValues } from "../../components/guards/first-values";
import { stackSource } from "./stack";
import { writeOption } from "./stack-edit";

/** Writes down what a new cloud gets, such as TLS and the newest release, for all that read the stack without its state. */
export function secureNewCloud(stack: string): void {
  const { raw } = stackSource(stack);
  if (setsAll(raw)) return;
  // The stack may have been created since this command began.
  const values = leftOut(firstValues(readState(stack), raw), raw);
  for (const [path, value] of Object.entries(values)) writeOption(stack, path.split("."), value);
}
