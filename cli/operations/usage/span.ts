import { z } from "zod";

/** The time that a usage report covers. It ends before `to`. */
export interface Span {
  readonly from: Date;
  readonly to: Date;
}

const DAY_MS = 86_400_000;
const TIME = z.iso.datetime({ local: true, offset: true });
const FORM =
  /^(\d{4})[-/.](\d\d?)[-/.](\d\d?)(?:[T ](\d\d?):(\d\d)(?::(\d\d)(?:\.\d+)?)? ?(?:Z|UTC|([+-]\d\d):?(\d\d))?)?$/i;

/** A day counts whole, unless it is a beginning. */
export function moment(flag: "--at" | "--from" | "--to", text: string): Date {
  const [, year, month, day, hour, minute, second, ahead, aheadMinutes] =
    FORM.exec(text.trim()) ?? [];
  const two = (part = ""): string => part.padStart(2, "0");
  const zone = ahead === undefined ? "Z" : `${ahead}:${two(aheadMinutes)}`;
  const clean = `${year ?? ""}-${two(month)}-${two(day)}T${[hour, minute, second].map(two).join(":")}${zone}`;
  if (!TIME.safeParse(clean).success)
    throw new Error(
      `${flag}: expected a date, got ${JSON.stringify(text)}. Fix: write it as 2027-01-31, or as 2027-01-31T12:00`,
    );
  return new Date(Date.parse(clean) + (flag !== "--from" && hour === undefined ? DAY_MS : 0));
}

export function spanOf(given: { readonly from?: string; readonly to?: string }, now: Date): Span {
  const end = given.to === undefined ? now : moment("--to", given.to);
  const to = new Date(Math.min(end.getTime(), now.getTime()));
  const last = new Date(to.getTime() - 1);
  const from =
    given.from === undefined
      ? new Date(Date.UTC(last.getUTCFullYear(), last.getUTCMonth()))
      : moment("--from", given.from);
  if (from >= to)
    throw new Error(
      `--from: expected a time before ${shown(to)}, got ${shown(from)}. Fix: ${from < now ? "swap --from and --to" : "choose an earlier one"}`,
    );
  return { from, to };
}

export const shown = (time: Date): string =>
  `${time.toISOString().slice(0, 16).replace("T", " ")} UTC`;
