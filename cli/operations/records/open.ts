import { onHost } from "../../../components/access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../../../components/config";
import { CLOSED } from "../../../components/config/restore";
import { plural, some } from "../../../components/util/text";
import type { Differences } from "./compare";

/** A restore closes the cloud (components/operations/restore/load.sh). This opens it. */

/** What could still make two servers write to one disk. Pure. */
export function obstacles({ repairs, silent, twice }: Differences): string[] {
  return [
    twice.length > 0 &&
      `${plural(twice.length, "server")} on two hosts. Fix: stop one copy, then run ./cloud restore --repair`,
    silent.length > 0 &&
      `no answer from ${some(silent)}. Fix: start it, or set state: absent, then run ./cloud restore --repair`,
    repairs.length > 0 &&
      `${plural(repairs.length, "record")} out of date. Fix: ./cloud restore --repair`,
  ].filter((each) => each !== false);
}

/** The empty file opens HAProxy, and still counts as closed. So a run that is interrupted before the reload is repeated. */
const OPEN = `if [ -e ${CLOSED} ]; then : >${CLOSED} && systemctl try-reload-or-restart haproxy && rm ${CLOSED}; fi`;

export async function openCloud(cloud: Cloud): Promise<void> {
  await Promise.all(
    presentHosts(hostsWith(cloud, "controller")).map((host) =>
      onHost(cloud.stack, host, OPEN, { limitSeconds: 120 }).catch((error: unknown) => {
        throw new Error(
          `${host.name} stays closed: ${(error as Error).message}. Fix: run this command again when it answers`,
          { cause: error },
        );
      }),
    ),
  );
  console.log("\nThe cloud is open to users.");
}
