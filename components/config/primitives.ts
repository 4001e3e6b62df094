import { z } from "zod";

/** What options are made of. */

/** What follows a check would only say the same in other words. */
const ABORT = { abort: true } as const;

/** Text of one form. The message reads `"<value>" <what>; <fix>`. */
export function text(pattern: RegExp, what: string, fix: string): z.ZodString {
  return z
    .string()
    .regex(pattern, { error: ({ input }) => `${JSON.stringify(input)} ${what}; ${fix}`, ...ABORT });
}

export function integer(minimum: number, maximum: number): z.ZodInt;
export function integer(minimum: number, maximum: number, fallback: number): z.ZodDefault<z.ZodInt>;
export function integer(minimum: number, maximum: number, fallback?: number): z.ZodType {
  const number = z.int().min(minimum, ABORT).max(maximum, ABORT);
  return fallback === undefined ? number : number.default(fallback);
}

export const flag = (fallback: boolean): z.ZodDefault<z.ZodBoolean> =>
  z.boolean().default(fallback);

export const address = z.string().meta({ examples: ["10.77.0.10"] });

export const label = (what: string, dots = false): z.ZodString =>
  text(
    dots ? /^[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?$/ : /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?$/,
    `is not a valid ${what}`,
    `use lower-case letters, digits and inner hyphens${dots ? " or dots" : ""}`,
  );

export const haproxyDuration = text(
  /^[1-9]\d*(?:ms|s|m|h)$/,
  "is not a duration as HAProxy writes it",
  "write a whole number with ms, s, m or h, such as 3s",
).meta({ examples: ["3s"] });
