import { randomInt } from "node:crypto";
import { eventually, Final, type Json, type OpenStack } from "../access/openstack";
import type { Cloud } from "../config";
import { plural } from "../util/text";
import { hostsAlike } from "../openstack/nova-compute/disks";
import { GUEST_SECONDS } from "../openstack/nova-compute/nova-compute";

/** By what Nova says of the host, so that a run that was stopped is told apart from a person's wish. */
const REASON = "openstack-ha: reboot";
/** instance-ha.py still watches a host that it has disabled so, and would take the reboot for a death. */
const NO_TUNNEL = "openstack-ha: no answer on the tunnel network";

export type Say = (text: string) => void;
export type Login = () => Promise<OpenStack>;

interface NovaService {
  readonly host: string;
  readonly state: string;
  readonly id: string;
  readonly status: string;
  readonly disabled_reason: string | null;
}

export interface NovaServer {
  readonly image: "" | Json;
  readonly flavor: { readonly ephemeral: number };
  readonly id: string;
  readonly status: string;
  readonly "OS-EXT-STS:power_state": number;
}

/** Nova's power states of a server that runs or is paused. */
const RUNNING = [1, 3];

/** A compute host as Nova sees it. */
export class NovaHost {
  private constructor(
    private readonly api: OpenStack,
    private readonly name: string,
    private readonly service: string,
    /** A host that a person has disabled stays so. */
    private readonly wasEnabled: boolean,
    private readonly alike: readonly string[] | undefined,
  ) {}

  static async find(cloud: Cloud, name: string, login: Login): Promise<NovaHost> {
    const api = await login();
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
    for (const each of servers) await this.move(each);
  }

  /** Migrates a running server to another host. */
  async move(each: NovaServer): Promise<void> {
    const { id } = each;
    await this.api.ask("POST", "compute", `/servers/${id}/action`, {
      "os-migrateLive": { host: await this.destination(each), block_migration: "auto" },
    });
    await eventually(`server ${id} on another host`, GUEST_SECONDS, async () => {
      const server = await this.api.get<Json>("compute", `/servers/${id}`, "server");
      if (server["OS-EXT-STS:task_state"] !== null) return undefined;
      if (server["OS-EXT-SRV-ATTR:host"] !== this.name) return true;
      throw new Final(
        `server ${id} stays on ${this.name}, so nothing restarted there. Fix: see nova-compute.log there`,
      );
    });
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
