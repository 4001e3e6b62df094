import { leftOut } from "../../components/config/first-values";
import { ENOUGH_DAYS } from "../../components/guards/rules";
import { stackSource } from "../project/stack";
import { writeOption } from "../project/stack-edit";

export { renewedUntil } from "../../components/config/security";

/** Two weeks before the warnings begin, so that a weekly job comes first. */
export function isDue(end: Date): boolean {
  return end.getTime() - Date.now() < (ENOUGH_DAYS + 14) * 86_400_000;
}

/** Writes down what a new cloud gets, such as TLS and the newest release, for all that read the stack without its state. */
export function secureNewCloud(stack: string): void {
  const { firstValues = {}, raw } = stackSource(stack);
  const values = leftOut(firstValues, raw);
  for (const [path, value] of Object.entries(values)) writeOption(stack, path.split("."), value);
}
