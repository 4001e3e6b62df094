import { ENOUGH_DAYS } from "../../components/guards/rules";

/** Two weeks before the warnings begin, so that a weekly job comes first. One with a short life is due after half of it. */
export function isDue(end: Date, start = new Date(0)): boolean {
  const half = (end.getTime() - start.getTime()) / 2;
  return end.getTime() - Date.now() < Math.min(half, (ENOUGH_DAYS + 14) * 86_400_000);
}
