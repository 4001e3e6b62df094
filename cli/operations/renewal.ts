import { valueAt } from "../../components/config/tree";
import { ENOUGH_DAYS } from "../../components/guards/rules";
import { stackSource } from "../project/stack";
import { writeOption } from "../project/stack-edit";

/** The month in which the hosts' certificates end if they are issued now. */
export function renewedUntil(now = new Date()): string {
  return new Date(Date.UTC(now.getUTCFullYear() + 2, now.getUTCMonth())).toISOString().slice(0, 7);
}

/** Two weeks before the warnings begin, so that a weekly job comes first. */
export function isDue(end: Date): boolean {
  return end.getTime() - Date.now() < (ENOUGH_DAYS + 14) * 86_400_000;
}

/** A new cloud gets TLS between its hosts, unless its stack says otherwise. */
export function secureNewCloud(stack: string): void {
  const isUnset = (option: string): boolean =>
    valueAt(stackSource(stack).raw, ["security", option]) === undefined;
  if (!isUnset("tls")) return;
  if (isUnset("certificatesUntil"))
    writeOption(stack, ["security", "certificatesUntil"], renewedUntil());
  writeOption(stack, ["security", "tls"], "required");
}
