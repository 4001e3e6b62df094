import { Final, type OpenStack } from "../../../../components/access/openstack";
import { API_SECONDS, getServer, reaches } from "../../api";
import type { Server } from "../../plan";
import { lastPowerCut, NOVA_SECONDS, stopServer } from "../../power";
import { GIB, type Say, secondsFor } from "../../tools";
import { SHUTDOWN_SECONDS } from "../remote";

/** A copy is clean only if its server has finished its own shutdown. */

/** Chosen: time for a person to log in, and for a slow shutdown. */
const INSIDE_SECONDS = 3 * SHUTDOWN_SECONDS;

const limitOf = ({ shutdownSeconds }: Server): number => shutdownSeconds ?? NOVA_SECONDS;

/** Of a server that is off. @throws Error if Nova has cut its power, unless the plan accepts that. */
export async function checkClean(api: OpenStack, server: Server): Promise<void> {
  const { id, name, shutdown } = server;
  const took = shutdown === "force" ? undefined : await lastPowerCut(api, id, limitOf(server));
  if (took !== undefined)
    throw new Error(
      `${name}: its stop took ${took} s, and Nova cuts the power after ${limitOf(server)} s, so its disks may be inconsistent. Fix: start it with openstack server start ${id}, and run the command again, which asks you to shut it down from inside. To copy the disks as they are, set shutdown: force in the plan`,
    );
}

/** Returns when it is off. */
export async function shutDown(
  api: OpenStack,
  cloud: string,
  server: Server,
  say: Say,
): Promise<void> {
  const { disks, id, name, shutdown } = server;
  const look = () => getServer(api, id);
  // An interrupted command may have left a snapshot under way.
  const seconds = Math.max(secondsFor(disks[0]!.sizeGiB * GIB), API_SECONDS + limitOf(server));
  if ((await reaches(name, ["ACTIVE", "SHUTOFF"], seconds, look)).status === "ACTIVE") {
    const waits =
      shutdown === "nova"
        ? (await lastPowerCut(api, id, limitOf(server))) !== undefined
        : shutdown !== "force";
    if (waits) {
      say(`${name}: shut it down from inside now. The import waits until it is off`);
      await reaches(name, ["SHUTOFF"], INSIDE_SECONDS, look).catch((error: unknown) => {
        if (error instanceof Final) throw error;
        throw new Error(
          `${(error as Error).message}. Fix: shut it down from inside, and run the command again`,
          { cause: error },
        );
      });
    } else {
      say(`${name}: shutting down in ${cloud}`);
      await stopServer(api, server, API_SECONDS + limitOf(server));
    }
  }
  await checkClean(api, server);
}
