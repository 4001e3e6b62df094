import type { Cloud } from "../../config";
import type { Files } from "../../core/document";
import { lines } from "../../util/render";

/** Where a host's packages come from. */

export function sourceLines({ snapshot = "", sources }: Cloud["updates"]): string[] {
  return sources.map((line) => line.replaceAll("{snapshot}", snapshot));
}

/** Lines of apt.conf. @param list The file with `sourceLines`. */
export function aptOptions({ snapshot, sources }: Cloud["updates"], list: string): string[] {
  const isOwn = sources.length > 0;
  return [
    'APT::Periodic::Unattended-Upgrade "0";',
    ...(isOwn ? [`Dir::Etc::SourceList "${list}";`, 'Dir::Etc::SourceParts "/dev/null";'] : []),
    // The lists of security updates end after a week.
    ...(snapshot
      ? [`APT::Snapshot "${isOwn ? "" : snapshot}";`, 'Acquire::Check-Valid-Until "false";']
      : []),
  ];
}

/** For the step of base, which comes before the services' packages. */
export function aptFiles({ updates }: Cloud): Files {
  const list = "/etc/apt/openstack-ha.list";
  return {
    "/etc/apt/apt.conf.d/90openstack-ha": { content: lines(...aptOptions(updates, list)) },
    ...(updates.sources.length > 0 && { [list]: { content: lines(...sourceLines(updates)) } }),
  };
}

/** What an update's scripts begin with. They run before the steps, so a host may have the library of an earlier version. */
export const APT_SCRIPTS = ["lib/packages.sh", "updates/apt.sh"];

/** For updates/apt.sh, which has the next state of the archive before the host's own apt does. */
export function aptParams(updates: Cloud["updates"]): Record<string, string[]> {
  return { apt: aptOptions(updates, "LIST"), sources: sourceLines(updates) };
}
