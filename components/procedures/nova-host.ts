import { applyOnHost, isUnreached } from "../access/ssh";
import { type Cloud, hostsWith, presentHosts } from "../config";
import { taskDocument } from "../core/jobs";
import { type Move, moveTask } from "../openstack/nova/moves";

export type Say = (text: string) => void;

/** Has the first controller that answers do it. One that takes over from another first waits for the migration under way. */
export async function moveServers(cloud: Cloud, move: Move): Promise<void> {
  // The runner does one document of a service at a time.
  const service = ["nova", move.verb, "hosts" in move ? move.hosts[0] : move.servers[0]].join("-");
  const task = { ...moveTask(cloud, move), service, stage: "servers" };
  const controllers = presentHosts(hostsWith(cloud, "controller"));
  for (const host of controllers) {
    try {
      await applyOnHost(cloud.stack, host, taskDocument({ cloud, host }, task), task.timeout + 60);
      return;
    } catch (error) {
      if (!isUnreached(error) || host === controllers.at(-1)) throw error;
    }
  }
}

/** Before a reboot: the running servers move to other hosts, and no new ones come. */
export function emptyHost(cloud: Cloud, name: string, say: Say): Promise<void> {
  say(`${name}: moving its running servers (VMs) away`);
  return moveServers(cloud, { verb: "empty", hosts: [name] });
}

/** A host that a person has disabled stays so. */
export const enableHost = (cloud: Cloud, name: string): Promise<void> =>
  moveServers(cloud, { verb: "enable", hosts: [name] });
