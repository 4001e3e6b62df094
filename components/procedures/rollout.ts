import { applyOnHost } from "../access/ssh";
import { type Cloud, type HostConfig, presentHosts, type Role } from "../config";
import { servicesOf } from "../core/catalogue";
import { type Task, taskDocument } from "../core/jobs";
import { hostsRunning } from "../core/runs-on";
import type { Service } from "../core/service";
import { deployedCloud, type State } from "../core/state";
import { plural } from "../util/text";
import { APT_SCRIPTS, aptParams } from "../hosts/base/apt";
import { updatedUnits, updateOf } from "../operations/updates/updates";
import { type Applied, appliedSteps, dueHosts } from "../guards/due-updates";
import { type Health, healthWithin } from "../guards/health";
import { BY_MAJORITY } from "../guards/host-life";
import { emptyHost, enableHost, type Say } from "./nova-host";
import { hasNoSpare, needHealth, needMajority, rebootHost } from "./reboot";
import { healthySeconds } from "../guards/skip";

/** Seconds for one phase on a host. */
const PHASE_SECONDS = 3600;

export interface Turn {
  readonly host: Pick<HostConfig, "roles">;
  /** An earlier run stopped at it. */
  readonly isBegun: boolean;
  readonly hasVip: boolean;
}

/** One compute host as a trial, then storage hosts, controllers, gateways and the other compute hosts. The VIP moves only once. */
export function inOrder<T extends Turn>(turns: readonly T[]): T[] {
  const trial = turns.find(({ host }) => host.roles.join() === "compute");
  const rank = (turn: T): number => {
    const has = (role: Role): boolean => turn.host.roles.includes(role);
    if (turn.isBegun) return 0;
    if (turn === trial) return 1;
    if (has("controller")) return turn.hasVip ? 4 : 3;
    return has("storage") ? 2 : has("network") ? 5 : 6;
  };
  return turns.toSorted((a, b) => rank(a) - rank(b));
}

/** The update comes before the same `up`'s other changes, so its checks have to expect the cloud as it is. */
function asDeployed(planned: Cloud, resources: State["resources"]): Cloud {
  const last = (deployedCloud(resources) ?? planned) as Cloud;
  const present = new Set(presentHosts(planned.hosts).map(({ name }) => name));
  return {
    ...planned,
    extensions: undefined,
    ...last,
    hosts: last.hosts.map((host) => (present.has(host.name) ? host : { ...host, state: "absent" })),
    update: planned.update!,
    updates: planned.updates,
  };
}

/** Installs a recorded update, host by host (docs/decisions/0053). Each host remembers how far it is. */
export class Rollout {
  readonly hosts: readonly HostConfig[];
  private readonly cloud: Cloud;
  private readonly applied: Applied;

  constructor(
    planned: Cloud,
    state: State,
    private readonly say: Say,
  ) {
    this.cloud = asDeployed(planned, state.resources);
    this.applied = appliedSteps(state);
    this.hosts = dueHosts(this.cloud, this.applied);
  }

  /** @throws Error at the first host that doesn't become healthy. */
  async run(): Promise<void> {
    const turns = await Promise.all(
      this.hosts.map(async (host) => {
        const [state, vip] = await this.packages(host, "look");
        return state === "done"
          ? []
          : { host, isBegun: state === "begun", hasVip: vip !== undefined };
      }),
    );
    const ordered = inOrder(turns.flat());
    for (const [i, { host, isBegun }] of ordered.entries()) {
      try {
        // The check after a host is the one before the next.
        if (i === 0)
          await this.needHealth(`before the update of ${host.name}`, isBegun ? host : undefined);
        await this.update(host, isBegun);
      } catch (error) {
        throw new Error(
          `the update stopped at ${host.name}, with ${plural(ordered.length - i - 1, "other host")} to go. The next up resumes there.\n${(error as Error).message}`,
          { cause: error },
        );
      }
    }
  }

  private async update(host: HostConfig, resumes: boolean): Promise<void> {
    const { cloud, say } = this;
    const { packages, reboot, restarts } = updateOf(cloud, host)!;
    const services = servicesOf(cloud, host).filter(
      ({ name }) => restarts.includes(name) && this.isDeployed({ host: host.name, service: name }),
    );
    const moves =
      host.roles.includes("compute") &&
      !hasNoSpare(cloud, host) &&
      services.some(({ operations }) => operations?.update?.movesServers);

    needMajority(cloud, host);
    await this.packages(host, "download");
    await this.packages(host, "begin");
    if (moves) await emptyHost(cloud, host.name, say);
    else if (reboot && host.roles.includes("compute"))
      say(`${host.name}: its servers (VMs) shut down, and start again after the boot`);
    say(`${host.name}: installing ${plural(Object.keys(packages).length, "package")}`);
    for (const service of services.toReversed())
      await this.service(host, service, "before", resumes);
    await this.packages(host, "install");
    await this.writeFiles(host);
    if (reboot) await rebootHost(cloud, host, say);
    else if (services.length > 0)
      say(`${host.name}: restarting ${services.map(({ name }) => name).join(", ")}`);
    for (const service of services) await this.service(host, service, "after", resumes);
    await this.needHealth(`after the update of ${host.name}`);
    if (moves) await enableHost(cloud, host.name);
    await this.packages(host, "end");
    say(`${host.name} is updated, and the cloud healthy`);
  }

  /** The same `up` may add hosts and services, which come later. */
  private isDeployed({ host, service }: Pick<Health, "host" | "service">): boolean {
    return (
      this.applied
        .get(host)
        ?.some(({ step }) => step.service === service && step.stage === "install") ?? false
    );
  }

  /** @param halfDone Other checks may fail because of it, so only the clusters' other members count. */
  private async needHealth(when: string, halfDone?: HostConfig): Promise<void> {
    const counts = (check: Pick<Health, "host" | "service">): boolean =>
      this.isDeployed(check) &&
      // It looks for the environment of the new lock file, which the steps bring later.
      check.service !== "release" &&
      (!halfDone || (check.host !== halfDone.name && BY_MAJORITY.includes(check.service)));
    needHealth(
      this.cloud,
      when,
      await healthWithin(this.cloud, healthySeconds(), this.say, counts),
    );
  }

  private packages(
    host: HostConfig,
    phase: "look" | "download" | "begin" | "install" | "end",
  ): Promise<string[]> {
    const { packages, reboot, restarts } = updateOf(this.cloud, host)!;
    return this.apply(host, {
      service: "updates",
      scripts: [...APT_SCRIPTS, "updates/verify.sh", "updates/host.sh"],
      params: {
        ...aptParams(this.cloud.updates),
        owed: [...restarts, ...(reboot ? ["reboot"] : [])],
        packages: Object.entries(packages).map(
          ([name, { from = "-", to = "-" }]) => `${name} ${from} ${to}`,
        ),
        phase,
        vip: this.cloud.vips.internal,
      },
    });
  }

  private service(
    host: HostConfig,
    service: Service,
    phase: "before" | "after",
    resumes: boolean,
  ): Promise<string[]> {
    const { cloud } = this;
    const { params, secrets = [], verify = [] } = service.check(cloud, host);
    return this.apply(host, {
      service: service.name,
      scripts: [
        verify,
        "updates/service.sh",
        service.operations?.update?.scripts ?? [],
        "updates/phase.sh",
      ].flat(),
      params: {
        ...params,
        alone: hostsRunning(cloud, service).length === 1,
        phase,
        reboot: updateOf(cloud, host)!.reboot,
        resumes,
        updated: updatedUnits(service),
      },
      secrets,
    });
  }

  /** The scripts of Debian's OpenStack packages edit their configuration, and change its owner. */
  private async writeFiles(host: HostConfig): Promise<void> {
    const all = (part: "directories" | "files" | "secrets"): object =>
      Object.fromEntries(
        this.applied.get(host.name)!.flatMap((each) => Object.entries<unknown>(each[part] ?? {})),
      );
    const step = { service: "updates", stage: "update", host: host.name };
    await applyOnHost(
      this.cloud.stack,
      host,
      { step, directories: all("directories"), files: all("files"), secrets: all("secrets") },
      PHASE_SECONDS,
    );
  }

  private apply(host: HostConfig, task: Omit<Task, "stage" | "timeout">): Promise<string[]> {
    const { cloud } = this;
    return applyOnHost(
      cloud.stack,
      host,
      taskDocument({ cloud, host }, { ...task, stage: "update", timeout: PHASE_SECONDS }),
      PHASE_SECONDS + 60,
    );
  }
}
