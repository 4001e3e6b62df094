import * as net from "node:net";
import { z } from "zod";

/** The kinds of values in a plan. */

export const text = z.string({
  error: ({ input }) =>
    typeof input === "number" ? "expected text. Put a number in quotes" : "expected text, got none",
});
export const name = text.min(1).max(255);
/** It becomes a part of file names. */
export const id = text.regex(/^\w[\w.-]{0,99}$/, "expected letters, digits, dots and dashes");
export const address = text.refine((value) => net.isIP(value) > 0, "expected an IP address");
export const cidr = z.union([z.cidrv4(), z.cidrv6()], "expected a range, such as 192.0.2.0/24");
export const mac = text
  .regex(/^([\da-f]{2}:){5}[\da-f]{2}$/i, "expected a MAC address, such as 52:54:00:12:34:56")
  .toLowerCase();
export const count = z.int().positive();
/** A key whose items were all deleted has the value null. */
export const list = <T extends z.ZodType>(item: T) =>
  z.preprocess((value) => value ?? [], z.array(item).readonly());
export const texts = z
  .record(z.string(), z.union([z.string(), z.number(), z.boolean()]).transform(String))
  .default({});
export const limits = z.record(z.string(), z.int().min(-1)).default({});
