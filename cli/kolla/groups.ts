import type { Reading } from "./ansible";

export interface Members {
  readonly hosts: readonly string[];
  /** `[GROUP]` for the group, and for those in it that list hosts. */
  readonly from: readonly string[];
}

/** Of the first of these groups that has any. */
export function membersOf(reading: Reading, ...names: readonly string[]): Members {
  const { children, groups, hosts } = reading;
  const group = names.find((name) => groups.get(name)?.length);
  if (group === undefined) return { hosts: [], from: [] };
  const members = new Set(groups.get(group));
  const below = new Set([group]);
  for (const name of below) for (const child of children.get(name) ?? []) below.add(child);
  return {
    hosts: [...hosts.keys()].filter((host) => members.has(host)),
    from: [...below].filter((name) => reading.withHosts.includes(name)).map((name) => `[${name}]`),
  };
}
