import { parse } from "yaml";
import { z } from "zod";

/** The file that `./cloud update` writes, and that previews and `up` read. */

const name = z.string().regex(/^[a-z0-9][a-z0-9+.:-]*$/);
const version = z.string().regex(/^\d[\w.+:~-]*$/);

/** Hosts that get the same. */
const group = z.strictObject({
  hosts: z.array(name),
  reboot: z.boolean(),
  /** Services. */
  restarts: z.array(name),
  /** A new package has no `from`, and a removed one no `to`. */
  packages: z.record(
    name,
    z.strictObject({
      from: version.optional(),
      to: version.optional(),
      closes: z.array(z.string().regex(/^CVE-\d+-\d+$/)).optional(),
    }),
  ),
});

const record = z.strictObject({
  format: z.literal(1),
  snapshot: z.string(),
  groups: z.array(group),
});

export type UpdateRecord = z.output<typeof record>;
export type HostUpdate = Omit<z.output<typeof group>, "hosts">;

/** @throws Error that says what is wrong, and where. */
export function parseRecord(text: string): UpdateRecord {
  const result = record.safeParse(parse(text));
  if (result.success) return result.data;
  const { message, path } = result.error.issues[0]!;
  throw new Error([path.join("."), message].filter(Boolean).join(": "));
}

export function closedBy({ packages }: HostUpdate): string[] {
  return [...new Set(Object.values(packages).flatMap(({ closes = [] }) => closes))].sort();
}
