import type { Service } from "../../components/core/service";
import { plural, some } from "../../components/util/text";
import { RECORD } from "../../components/operations/updates/updates";
import type { Change } from "./changes";
import type { Effect } from "./events";

/** What an update of packages and a restore do. Pure. */

interface Recorded {
  readonly closes: readonly string[];
  readonly packages: readonly string[];
  readonly reboot: boolean;
  readonly replaced?: readonly string[];
  readonly restarts: readonly string[];
}

/** Whether the host is new, or reinstalled. */
function isFresh(host: string | undefined, changes: readonly Change[]): boolean {
  return changes.some(
    (each) => each.host === host && each.name.startsWith("base-runner-") && each.op !== "update",
  );
}

export function packageUpdates(
  all: readonly Service[],
  { after, before, host }: Change,
  changes: readonly Change[],
): Effect[] {
  const text = after?.files?.[RECORD]?.content;
  if (text === undefined || text === before?.files?.[RECORD]?.content || isFresh(host, changes))
    return [];
  const { closes, packages, reboot, replaced, restarts } = after!.params as unknown as Recorded;
  const services = all.filter(({ name }) => restarts.includes(name));
  const impacts = services.flatMap((each) => each.impacts);
  const moves = services.some(({ operations }) => operations?.update?.movesServers);
  const common = { first: true, turns: true } as const;
  const installs = {
    ...common,
    what: `${plural(packages.length, "package")} (${some(packages, 8)})`,
    how: packages.length === 1 ? "is updated" : "are updated",
    notice: [
      closes.length > 0 ? `closes ${some(closes, 20)}` : "closes no CVE",
      ...(replaced ? [`${some(replaced, 20)} may stay open in OpenStack's environment`] : []),
    ].join(". "),
  };
  const restart = {
    ...common,
    what: reboot ? "the host" : restarts.join(", "),
    how: reboot ? "reboots" : restarts.length === 1 ? "restarts" : "restart",
    notice: `${moves ? "servers (VMs) on it migrate first, if there is another compute host. " : ""}The next host waits until the cloud is healthy`,
    apiCallsMayFail: impacts.some(({ apiCallsMayFail }) => apiCallsMayFail),
    serversPause: impacts.some(({ serversPause }) => serversPause),
  };
  return restarts.length > 0 ? [installs, restart] : [installs];
}

export function restores({ after, host, name }: Change, changes: readonly Change[]): Effect[] {
  if (!name.startsWith("restore-bootstrap-") || !after?.params?.leads || !isFresh(host, changes))
    return [];
  return [
    {
      what: "the control plane",
      how: `goes back to the backup ${String(after.params.id).slice(0, 8)}`,
      notice: "OpenStack forgets all that is younger",
      apiCallsMayFail: true,
      everywhere: true,
      loses: "itself",
    },
  ];
}
