import { setTimeout } from "node:timers/promises";
import { eventually } from "../../../components/access/openstack";
import { onHost } from "../../../components/access/ssh";
import { type HostConfig, hostsWith, presentHosts } from "../../../components/config";
import { stretched } from "../../../components/core/time";
import { healthWithin } from "../../../components/guards/health";
import {
  BOOT_SECONDS,
  bootId,
  needHealth,
  needMajority,
} from "../../../components/procedures/reboot";
import { fencingSeconds } from "../../../components/hosts/fencing";
import type { Drill } from "./parts";

/** Has Pacemaker cut a controller's power. That host alone has to boot again, and the cloud to become healthy by itself. */
export async function fence({ cloud, login, say }: Drill, host: HostConfig): Promise<string> {
  needMajority(cloud, host);
  needHealth(cloud, `before ${host.name} is fenced`, await healthWithin(cloud, stretched(60)));
  const hosts = presentHosts(cloud.hosts);
  const bootIds = (): Promise<string[]> => Promise.all(hosts.map((each) => bootId(cloud, each)));
  const before = await bootIds();
  const other = presentHosts(hostsWith(cloud, "controller")).find((each) => each !== host)!;
  const logins = new Outage(login);
  const began = Date.now();
  try {
    const seconds = fencingSeconds(cloud);
    await onHost(cloud.stack, other, `stonith_admin --reboot ${host.name} --timeout ${seconds}`, {
      limitSeconds: 4 * seconds,
    }).catch((error: unknown) => {
      throw new Error(
        `expected Pacemaker to fence ${host.name}, got: ${(error as Error).message}. Fix: check its BMC (docs/fencing.md)`,
        { cause: error },
      );
    });
    say(`${host.name} is fenced`);
    await eventually(`${host.name} to boot again`, BOOT_SECONDS, async () => {
      if ((await bootId(cloud, host)) !== before[hosts.indexOf(host)]) return true;
      throw new Error(
        "it has run all the time. Fix: its BMC belongs to another server, so correct its address",
      );
    });
    say(`${host.name} has booted`);
    needHealth(
      cloud,
      `after ${host.name} was fenced`,
      await healthWithin(cloud, stretched(BOOT_SECONDS)),
    );
  } finally {
    logins.end();
  }
  const healthy = Math.round((Date.now() - began) / 1000);
  const others = (await bootIds()).flatMap((id, i) =>
    id === before[i] || hosts[i] === host ? [] : hosts[i]!.name,
  );
  if (others.length > 0)
    throw new Error(
      `expected only ${host.name} to boot again, got ${others.join(", ")} too. Fix: see \`stonith_admin --history '*'\`, and compare the BMCs' addresses`,
    );
  if (host.roles.includes("compute") && host.state === "active")
    await eventually(`nova-compute on ${host.name} in service`, 600, async () => {
      const query = `/os-services?binary=nova-compute&host=${host.name}`;
      const [service] = await (
        await login()
      ).get<{ state: string; disabled_reason: string | null }[]>("compute", query, "services");
      // A person's reason to disable it stays.
      return (
        (service?.state === "up" && !service.disabled_reason?.startsWith("openstack-ha")) ||
        undefined
      );
    });
  return `only it booted again. The longest time without a login was ${logins.seconds} s, and the cloud was healthy after ${healthy} s`;
}

/** Begins a login each second, and keeps the longest time between two that worked. */
export class Outage {
  seconds = 0;
  private last = Date.now();
  private readonly timer: NodeJS.Timeout;
  private waiting = 0;

  constructor(login: Drill["login"]) {
    this.timer = setInterval(() => {
      // A slow Keystone must not get more work for it.
      if (this.waiting >= 5) return;
      this.waiting++;
      const tried = login().then(
        () => {
          this.note();
        },
        () => undefined,
      );
      // One that the fenced host had accepted may wait for minutes.
      void Promise.race([tried, setTimeout(stretched(5000), 0, { ref: false })]).then(
        () => this.waiting--,
      );
    }, stretched(1000));
  }

  private note(): void {
    this.seconds = Math.max(this.seconds, Math.round((Date.now() - this.last) / 1000));
    this.last = Date.now();
  }

  end(): void {
    clearInterval(this.timer);
    this.note();
  }
}
