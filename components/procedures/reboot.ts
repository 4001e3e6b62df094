import { eventually } from "../access/openstack";
import { voters } from "../config/rooms";
import { onHost } from "../access/ssh";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../config";
import { isOnlyController } from "../config/availability";
import { stretched } from "../core/time";
import { cloudHealth, type Health, healthWithin, problems } from "../guards/health";
import { emptyHost, enableHost, type Say } from "./nova-host";

/** Reboot hosts one at a time, without an outage: servers move away first, and the next host waits until all is healthy. */

/** A big server tests its memory for minutes. */
export const BOOT_SECONDS = 1200;

/**
 * @param restart Reboots the host in another way, and ends when it is back.
 * @throws Error before anything is touched, if the cloud is not healthy.
 */
export async function reboot(
  cloud: Cloud,
  hosts: readonly HostConfig[],
  say: Say,
  restart?: () => Promise<void>,
): Promise<void> {
  // An interrupted run must enable its compute host again, too.
  const interrupted = new Promise<never>((_, reject) => {
    const stop = (): void => {
      reject(new Error("interrupted"));
    };
    process.once("SIGINT", stop).once("SIGTERM", stop);
  });
  const unlessInterrupted = <T>(work: Promise<T>): Promise<T> => Promise.race([interrupted, work]);
  for (const host of hosts) {
    needMajority(cloud, host);
    needHealth(cloud, `before ${host.name} reboots`, await unlessInterrupted(cloudHealth(cloud)));
    const isCompute = host.roles.includes("compute");
    const serversStop = isCompute && hasNoSpare(cloud, host);
    if (serversStop)
      say(`${host.name}: its servers (VMs) shut down, and start again after the boot`);
    const moves = isCompute && !serversStop;
    try {
      if (moves) await unlessInterrupted(emptyHost(cloud, host.name, say));
      await unlessInterrupted(restart ? restart() : rebootHost(cloud, host, say));
    } finally {
      if (moves) await enableHost(cloud, host.name);
    }
    needHealth(
      cloud,
      `after ${host.name} rebooted`,
      await unlessInterrupted(healthWithin(cloud, stretched(BOOT_SECONDS))),
    );
    say(`${host.name} is back, and the cloud healthy`);
  }
}

/** A cloud without high availability accepts that servers stop with their host. Nova itself stops with the only controller. */
export function hasNoSpare(cloud: Cloud, host: HostConfig): boolean {
  const others = hostsWith(cloud, "compute").filter(
    (each) => each !== host && each.state === "active",
  );
  return !cloud.highAvailability && (others.length === 0 || isOnlyController(cloud, host));
}

export async function rebootHost(cloud: Cloud, host: HostConfig, say: Say): Promise<void> {
  const before = await bootId(cloud, host);
  say(`${host.name} reboots`);
  // The connection may end before the answer.
  await run(cloud, host, "systemctl reboot").catch(() => undefined);
  await eventually(`${host.name} booted again`, BOOT_SECONDS, async () => {
    const now = await bootId(cloud, host);
    return now === before ? undefined : now;
  });
}

export function needHealth({ stack }: Cloud, when: string, health: readonly Health[]): void {
  const wrong = problems(health);
  if (wrong.length === 0) return;
  const what = wrong.slice(0, 3).join("; ");
  throw new Error(`expected a healthy cloud ${when}, got ${what}. Fix: ./cloud status -s ${stack}`);
}

/** An absent controller counts for the majority, and for no check of health. */
export function needMajority(cloud: Cloud, host: HostConfig): void {
  const all = voters(cloud);
  const left = presentHosts(all).filter((each) => each !== host);
  if (!all.includes(host) || all.length === 1 || 2 * left.length > all.length) return;
  throw new Error(
    `expected a majority of the controllers without ${host.name}, got ${left.length} of ${all.length}. Fix: bring the absent one back first`,
  );
}

function run({ stack }: Cloud, host: HostConfig, command: string): Promise<string> {
  return onHost(stack, host, command, { limitSeconds: 60 });
}

/** The first process's start: containers share the kernel's boot id. */
export function bootId(cloud: Cloud, host: HostConfig): Promise<string> {
  return run(cloud, host, "stat -c %Y /proc/1 && cat /proc/sys/kernel/random/boot_id");
}
