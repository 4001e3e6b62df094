import { parse } from "yaml";
import { z } from "zod";

/** The file that `./cloud update` writes, and that previews and `up` read. */

const name = z.string().regex(/^[a-z0-9][a-z0-9+.:-]*$/);
const version = z.string().regex(/^\d[\w.+:~-]*$/);
const cves = z.array(z.string().regex(/^CVE-\d+-\d+$/));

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
      closes: cves.optional(),
      /** Debian has fixed them, in code that OpenStack's environment replaces. */
      replaced: cves.optional(),
    }),
  ),
});

const record = z.strictObject({
  /** 1 has no `replaced`: it lists those CVEs under `closes`. */
  format: z.literal([1, 2]),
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

/** For format 1 on a host with OpenStack's environment. Only the host knows which Python packages that replaces, so none counts. */
export function withoutCreditForPython(update: HostUpdate): HostUpdate {
  const packages = Object.entries(update.packages).map(
    ([name, each]) =>
      [name, name.startsWith("python3-") ? { ...each, replaced: each.closes } : each] as const,
  );
  return { ...update, packages: Object.fromEntries(packages) };
}

function named({ packages }: HostUpdate, field: "closes" | "replaced"): string[] {
  return [...new Set(Object.values(packages).flatMap((each) => each[field] ?? []))].sort();
}

/** Those that the update fixes in Debian's copy of code, while OpenStack runs another. */
export const notClosedBy = (update: HostUpdate): string[] => named(update, "replaced");

export function closedBy(update: HostUpdate): string[] {
  const open = notClosedBy(update);
  return named(update, "closes").filter((each) => !open.includes(each));
}
