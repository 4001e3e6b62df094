import { isMap, type Options, valueAt, withDefaults, withValue } from "./tree";

/** What `safeDefaults` turns on, and how a stack says that it does without backups or alerts. */

/** Options that take the word `none`. */
export const MAY_BE_NONE = ["backup", "monitoring.receivers"] as const;

/** The options without that word, and those that had it. */
export function splitNone(given: Options): { options: Options; none: string[] } {
  const none = MAY_BE_NONE.filter((path) => {
    const value = valueAt(given, path.split("."));
    return typeof value === "string" && value.trim().toLowerCase() === "none";
  });
  const options = none.reduce((rest, path) => withValue(rest, path.split("."), undefined), given);
  return { options, none };
}

export function withSafeDefaults(options: Options): Options {
  const { backend = "lab", hosts, safeDefaults } = options;
  if (safeDefaults !== true || backend === "lab") return options;
  // Only bare metal lists disks, and only for its own Ceph.
  const hasDisks =
    Array.isArray(hosts) &&
    hosts.some((host) => isMap(host) && [host.disks ?? [], host.osds ?? []].flat().length > 0);
  return withDefaults(options, {
    "monitoring.enabled": true,
    ...(hasDisks && { "ceph.encrypt": true }),
  });
}
