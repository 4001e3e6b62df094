import { randomInt } from "node:crypto";
import { type Cloud, type HostConfig, hostsWith, presentHosts } from "../../components/config";
import { onHost } from "../../components/access/ssh";
import { eventually, Final, type Json, OpenStack } from "../../components/access/openstack";
import { stretched } from "../../components/core/time";
import { cloudHealth, type Health, healthWithin, problems } from "../../components/guards/health";
import { hostsAlike } from "../../components/openstack/nova-compute/disks";
import { GUEST_SECONDS } from "../../components/openstack/nova-compute/nova-compute";
import { plural } from "../../components/core/text";
import { stackOutputs } from "../project/state";
import { isOnlyController } from "../../components/config/availability";

/** Reboot hosts one at a time, without an outage: servers move away first, and the next host waits until all is healthy. */

/** By what Nova says of the host, so that a run that was stopped is told apart from a person's wish. */
const REASON = "openstack-ha: reboot";
/** instance-ha.py still watches a host that it has disabled so, and would take the reboot for a death. */
const NO_TUNNEL = "openstack-ha: no answer on the tunnel network";
/** A big server tests its memory for minutes. */
const BOOT_SECONDS = 1200;

type Say = (text: string) => void;

/** @throws Error before anything is touched, if the cloud is not healthy. */
export async function reboot(cloud: Cloud, hosts: readonly HostConfig[], say: Say): Promise<void> {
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
    const nova = isCompute && !serversStop ? await NovaHost.find(cloud, host.name) : undefined;
    try {
      await unlessInterrupted(rebootHost(cloud, host, nova, say));
    } finally {
      await nova?.update({ status: "enabled" });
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
function hasNoSpare(cloud: Cloud, host: HostConfig): boolean {
  const others = hostsWith(cloud, "compute").filter(
    (each) => each !== host && each.state === "active",
  );
  return !cloud.highAvailability && (others.length === 0 || isOnlyController(cloud, host));
}

async function rebootHost(
  cloud: Cloud,
  host: HostConfig,
  nova: NovaHost | undefined,
  say: Say,
): Promise<void> {
  await nova?.empty(say);
  const before = await bootId(cloud, host);
  say(`${host.name} reboots`);
  // The connection may end before the answer.
  await run(cloud, host, "systemctl reboot").catch(() => undefined);
  await eventually(`${host.name} booted again`, BOOT_SECONDS, async () => {
    const now = await bootId(cloud, host);
    return now === before ? undefined : now;
  });
}

function needHealth({ stack }: Cloud, when: string, health: readonly Health[]): void {
  const wrong = problems(health);
  if (wrong.length === 0) return;
  const what = wrong.slice(0, 3).join("; ");
  throw new Error(`expected a healthy cloud ${when}, got ${what}. Fix: ./cloud status -s ${stack}`);
}

/** An absent controller counts for the majority, and for no check of health. */
function needMajority(cloud: Cloud, host: HostConfig): void {
  const all = hostsWith(cloud, "controller");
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
function bootId(cloud: Cloud, host: HostConfig): Promise<string> {
  return run(cloud, host, "stat -c %Y /proc/1 && cat /proc/sys/kernel/random/boot_id");
}

interface NovaService {
  readonly host: string;
  readonly state: string;
  readonly id: string;
  readonly status: string;
  readonly disabled_reason: string | null;
}

interface NovaServer {
  readonly image: "" | Json;
  readonly flavor: { readonly ephemeral: number };
  readonly id: string;
  readonly status: string;
  readonly "OS-EXT-STS:power_state": number;
}

/** Nova's power states of a server that runs or is paused. */
const RUNNING = [1, 3];

/** A compute host as Nova sees it. */
class NovaHost {
  private constructor(
    private readonly api: OpenStack,
    private readonly name: string,
    private readonly service: string,
    /** A host that a person has disabled stays so. */
    private readonly wasEnabled: boolean,
    private readonly alike: readonly string[] | undefined,
  ) {}

  static async find(cloud: Cloud, name: string): Promise<NovaHost> {
    const api = await OpenStack.admin(stackOutputs(cloud.stack));
    const query = `/os-services?binary=nova-compute&host=${name}`;
    const [service] = await api.get<NovaService[]>("compute", query, "services");
    if (!service) throw new Error(`expected Nova to know ${name}, got no such service`);
    const { disabled_reason: reason, status } = service;
    const wasEnabled = status === "enabled" || reason === REASON || reason === NO_TUNNEL;
    return new NovaHost(api, name, service.id, wasEnabled, hostsAlike(cloud, name));
  }

  /** Moves the running servers to other hosts, one after the other. Those that are off stay. */
  async empty(say: Say): Promise<void> {
    await this.update({ status: "disabled", disabled_reason: REASON });
    const query = `/servers/detail?all_tenants=1&host=${this.name}`;
    // An earlier run may have ended before its migration.
    const all = await eventually(
      `the end of the migrations from ${this.name}`,
      GUEST_SECONDS,
      async () => {
        const found = await this.api.get<NovaServer[]>("compute", query, "servers");
        const moving = found.find(({ status }) => status === "MIGRATING");
        if (moving) throw new Error(`server ${moving.id} still migrates`);
        return found;
      },
    );
    const servers = all.filter((each) => RUNNING.includes(each["OS-EXT-STS:power_state"]));
    const stuck = servers.filter(({ status }) => !["ACTIVE", "PAUSED"].includes(status));
    if (stuck.length > 0)
      throw new Error(
        `${this.name} can't be emptied: ${stuck.map(({ id, status }) => `server ${id} is in ${status}`).join(", ")}. Fix: end that state, such as by \`openstack server unrescue\` or \`resize confirm\``,
      );
    say(`${this.name}: moving ${plural(servers.length, "VM")} away`);
    for (const each of servers) {
      const { id } = each;
      await this.api.ask("POST", "compute", `/servers/${id}/action`, {
        "os-migrateLive": { host: await this.destination(each), block_migration: "auto" },
      });
      await eventually(`server ${id} on another host`, GUEST_SECONDS, async () => {
        const server = await this.api.get<Json>("compute", `/servers/${id}`, "server");
        if (server["OS-EXT-STS:task_state"] !== null) return undefined;
        if (server["OS-EXT-SRV-ATTR:host"] !== this.name) return true;
        throw new Final(
          `server ${id} stays on ${this.name}, so the host was not rebooted. Fix: see nova-compute.log there`,
        );
      });
    }
  }

  /** Null if Nova may choose. */
  private async destination({ flavor, id, image }: NovaServer): Promise<string | null> {
    const { alike, api, name } = this;
    if (!alike || (image === "" && flavor.ephemeral === 0)) return null;
    const all = await api.get<NovaService[]>(
      "compute",
      "/os-services?binary=nova-compute",
      "services",
    );
    const fit = all.filter(
      ({ host, state, status }) => alike.includes(host) && state === "up" && status === "enabled",
    );
    if (fit.length === 0)
      throw new Error(
        `expected another compute host with disks like those of ${name} for server ${id}, got none. Fix: stop the server first`,
      );
    return fit[randomInt(fit.length)]!.host;
  }

  async update(changes: Json): Promise<void> {
    if (!this.wasEnabled) return;
    await this.api.ask("PUT", "compute", `/os-services/${this.service}`, changes);
  }
}
