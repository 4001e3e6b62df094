import type { Cloud } from "./cloud";
import { isVoter } from "./rooms";

/**
 * The backup that the controllers begin with. As soon as one of them is replaced alone or added, there is none: it copies from the
 * others.
 */
export function restoreOf({
  backup,
  hosts,
}: Pick<Cloud, "backup" | "hosts">): NonNullable<Cloud["backup"]>["restore"] {
  const restore = backup?.restore;
  const applies = hosts.filter(isVoter).every(({ rebuild }) => rebuild === restore?.rebuild);
  return applies ? restore : undefined;
}

/** On each controller, from a restore until its records are repaired. While it exists, the cloud is closed. */
export const CLOSED = "/var/lib/openstack-ha/closed";

/** At each VIP, HAProxy answers this path with 503 while the cloud is closed, and otherwise with 204. */
export const CLOSED_PATH = "/openstack-ha/closed";

export const tagOf = ({ id, rebuild }: { id: string; rebuild: number }): string =>
  `restore-${id.slice(0, 8)}-${rebuild}`;
