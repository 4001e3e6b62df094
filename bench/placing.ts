import type { Guest, Guests } from "../components/access/guests";
import { eventually, OpenStack } from "../components/access/openstack";
import { type HostConfig, hostsWith } from "../components/config";
import type { Lab } from "../test/support/lab";

/** Where the benchmark's servers run during a fault. */

/** Faults of a compute host hit the first. A lab without one has none of those faults. */
export const computeOnly = ({ cloud }: Lab): HostConfig[] =>
  cloud.hosts.filter(({ roles }) => roles.join() === "compute");

/** The compute hosts that a fault of these hosts leaves alone: those without other roles, if there are any. */
export function spared(lab: Lab, hit: readonly HostConfig[]): HostConfig[] {
  const others = hostsWith(lab.cloud, "compute").filter((each) => !hit.includes(each));
  const alone = others.filter((each) => computeOnly(lab).includes(each));
  return alone.length > 0 ? alone : others;
}

/** To the first of these hosts, unless it is on one of them. */
export async function moveTo(
  hosts: readonly HostConfig[],
  lab: Lab,
  servers: Guests,
  { id }: Guest,
): Promise<void> {
  const hostOf = async (): Promise<unknown> => (await servers.isActive(id))["OS-EXT-SRV-ATTR:host"];
  const [now, host] = [await hostOf(), hosts[0]!.name];
  if (hosts.some(({ name }) => name === now)) return;
  const api = await OpenStack.admin(lab.outputs);
  const move = { "os-migrateLive": { host, block_migration: "auto" } };
  await api.ask("POST", "compute", `/servers/${id}/action`, move);
  await eventually(
    `server ${id} on ${host}`,
    300,
    async () => (await hostOf()) === host || undefined,
  );
}
