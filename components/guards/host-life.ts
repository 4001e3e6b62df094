import { XMLParser } from "fast-xml-parser";
import { isVoter, isWitness } from "../config/rooms";
import { restoreOf } from "../config/restore";
import { hostOfMember, MEMBER, type MemberRecord, rackOf } from "../hosts/members";
import type { Cloud, HostConfig } from "../config";
import { cloudHealth } from "./health";
import { builtRoles, DEPARTING } from "../config/retired";
import { isEmptied, isRemovable, leavesCeph } from "../config/storage";
import { onHost, isLost } from "../access/ssh";
import { nameOf, type ResourceState } from "../core/state";
import { plural } from "../util/text";
import { isOnlyController } from "../config/availability";
import { DEFAULT_ZONE } from "../config/groups";

/** What a changed list of hosts means for quorum and data, from the configuration and the stack's state. */

/** What the stack's state knows of a host. */
export interface KnownHost extends MemberRecord {
  readonly name: string;
  /** Pulumi would refuse to delete it. */
  readonly protect?: true;
}

export interface HostLife {
  /** What changes, and what that means; none where nothing does. */
  readonly lines: readonly string[];
  /** What must not be done, each with what to do. */
  readonly refusals: readonly string[];
  readonly rebuilt: readonly HostConfig[];
  /** Those of them that begin with a backup, if any. */
  readonly restored?: readonly HostConfig[];
  readonly departing: readonly Departure[];
}

/** A host that gives up the role controller or network in this update. */
export interface Departure {
  readonly host: HostConfig;
  readonly roles: HostConfig["roles"];
}

/** Roles whose hosts decide by majority, or hold what others need. */
const COUNTED = ["controller", "storage", "witness"] as const;
/** Services that need a majority of the controllers. */
export const BY_MAJORITY: readonly string[] = [
  "pacemaker",
  "mariadb",
  "arbitrator",
  "rabbitmq",
  "ovn",
];

const JOINS = ". It joins the clusters of the others";

/** The hosts of a state, by name. */
export function knownHosts(resources: readonly ResourceState[]): KnownHost[] {
  return resources
    .filter(({ type, outputs }) => type === MEMBER && outputs?.roles !== undefined)
    .map(({ urn, outputs, protect }) => ({
      ...(outputs as unknown as MemberRecord),
      name: hostOfMember(nameOf(urn)),
      ...(protect ? { protect } : {}),
    }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** What a configuration makes of the hosts that there are. Pure. */
export function hostLife(
  known: readonly KnownHost[],
  { backend, backup, ceph, hosts }: Pick<Cloud, "backend" | "backup" | "ceph" | "hosts">,
): HostLife {
  // A stack that was never deployed, or not with a program that notes its hosts.
  if (known.length === 0) return { lines: [], refusals: [], rebuilt: [], departing: [] };
  const before = new Map(known.map((host) => [host.name, host]));
  const after = new Map(hosts.map((host) => [host.name, host]));
  const isCounted = ({ roles }: Pick<HostConfig, "roles">): boolean =>
    COUNTED.some((role) => roles.includes(role));
  const others = (host: Pick<HostConfig, "name">, role: HostConfig["roles"][number]): string =>
    hosts
      .filter(
        ({ name, roles, state }) =>
          name !== host.name && roles.includes(role) && state === "active",
      )
      .map(({ name }) => name)
      .join(", ");

  const added = hosts.filter(({ name }) => !before.has(name));
  const removed = known.filter(({ name }) => !after.has(name));
  const rebuilt = hosts.filter(
    ({ name, rebuild }) => rebuild > (before.get(name)?.rebuild ?? rebuild),
  );
  const lines: string[] = [];
  const refusals: string[] = [];

  for (const host of added) {
    lines.push(`${host.name} is new (${host.roles.join(", ")})${isCounted(host) ? JOINS : ""}`);
  }
  for (const host of hosts) {
    const former = before.get(host.name);
    if (former === undefined || former.state === host.state) continue;
    const moves = [
      ...(host.roles.includes("compute")
        ? [`its servers (VMs) move to ${others(host, "compute")}`]
        : []),
      ...(host.roles.includes("storage") && leavesCeph(host)
        ? [`Ceph moves its data to ${others(host, "storage")}`]
        : []),
    ];
    lines.push(
      host.state === "drained"
        ? `${host.name} will be drained: ${moves.join(", ")}, then ${isEmptied(host) ? "its services stop" : "nova-compute stops"}`
        : host.state === "absent"
          ? `${host.name} is absent: it is left out until it is back`
          : `${host.name} will be in service again`,
    );
  }
  for (const host of hosts) {
    const former = before.get(host.name);
    if (!former?.roles.includes("storage")) continue;
    if (leavesCeph(host) && !leavesCeph(former) && former.state === host.state)
      lines.push(
        `${host.name} gives up the role storage: Ceph moves its data to ${others(host, "storage")}`,
      );
    const rack = rackOf({ ceph }, host);
    if (rack !== former.rack)
      lines.push(
        `${host.name} ${rack ? `moves to the rack ${rack}` : "leaves its rack"} in Ceph, which moves data`,
      );
    for (const disk of former.disks ?? [])
      if (!host.disks.includes(disk))
        lines.push(
          `${host.name} gives up ${disk}: Ceph copies its data to other disks, then removes its OSD`,
        );
  }
  // The zones' defaults change with the witness, which nobody may have meant.
  const changesLayout = known.some(isWitness) !== hosts.some(isWitness);
  for (const { availabilityZone: zone, name } of hosts) {
    const former = before.get(name);
    if (!former?.roles.includes("compute") || former.availabilityZone === zone) continue;
    if (changesLayout)
      refusals.push(
        `hosts: ${name} would move to the availability zone ${zone ?? DEFAULT_ZONE}, which Nova refuses for a host with servers (VMs). Fix: set its availabilityZone to ${former.availabilityZone ?? DEFAULT_ZONE}, and change that later`,
      );
    else
      lines.push(
        `${name} moves to the availability zone ${zone ?? DEFAULT_ZONE}: it has to be drained, or have no servers (VMs)`,
      );
  }
  for (const { id, name } of hosts) {
    const former = before.get(name)?.id ?? id;
    if (id !== former)
      refusals.push(
        `hosts: ${name} was deployed with id ${former}, and now has ${id}. Its addresses depend on it. Fix: set id to ${former}`,
      );
  }
  for (const host of hosts) {
    const former = before.get(host.name) ?? host;
    // A new system has nothing left of a retired role.
    const gone = rebuilt.includes(host) ? (former.retired ?? []) : [];
    const less = builtRoles(former).filter(
      (role) => ![...builtRoles(host), ...gone].includes(role),
    );
    const more = host.roles.filter((role) => !former.roles.includes(role));
    if (less.length > 0)
      refusals.push(
        `hosts: ${host.name} can't lose the role ${less.join(", ")} this way: its services would stay there. Fix: add the role again, and run \`./cloud host retire ${host.name} ${less.join(" ")}\``,
      );
    if (backend === "lab" && more.some((role) => !builtRoles(former).includes(role)))
      refusals.push(
        `hosts: ${host.name} can't get the role ${more.join(", ")}, because the image of a lab's host depends on its roles. Fix: add a new host`,
      );
    else if (more.length > 0)
      lines.push(
        `${host.name} gets the role ${more.join(", ")}${isCounted({ roles: more }) ? JOINS : ""}`,
      );
  }
  for (const host of removed) {
    if (isEmptied(host)) {
      lines.push(`${host.name} is removed`);
      continue;
    }
    if (host.state === "absent" && isRemovable(host) && !host.protect) {
      const data = host.roles.includes("storage")
        ? ": Ceph restores its copies from the others"
        : "";
      lines.push(`${host.name} is removed as dead${data}`);
      continue;
    }
    const roles = host.roles.join(", ");
    const lost = host.roles.includes("compute") ? "servers (VMs)" : "copies of data";
    refusals.push(
      isRemovable(host) && !host.retired
        ? `hosts: ${host.name} can't be removed before it is drained: its ${lost} would be lost. Fix: put it back, run \`./cloud host drain ${host.name}\` and \`./cloud up\`, then remove it. If it is dead, set state: absent instead of draining it`
        : `hosts: ${host.name} (${roles}) can't be removed before other hosts have its work. Fix: put it back, run \`./cloud host retire ${host.name}\` and \`./cloud up\`, then remove it`,
    );
  }
  const departing = hosts.flatMap((host) => {
    const had = before.get(host.name)?.roles ?? [];
    const roles = had.filter((role) => DEPARTING.includes(role) && host.retired?.includes(role));
    return roles.length > 0 ? { host, roles } : [];
  });
  for (const { host, roles } of departing) {
    const moves = roles.map((role) =>
      role === "controller"
        ? `it leaves the clusters of ${others(host, role)}, and its copy of the databases is deleted`
        : role === "witness"
          ? `it leaves the clusters of ${others(host, "controller")}, and the cloud stops with either room`
          : role === "volume"
            ? "its volume service stops, and it must have no volumes left"
            : `its routers and floating IPs move to ${others(host, role) || "no host"}`,
    );
    lines.push(`${host.name} gives up the role ${roles.join(", ")}: ${moves.join("; ")}`);
  }
  refusals.push(...departureRefusals(known, hosts, departing, rebuilt));
  const restore = restoreOf({ backup, hosts });
  const restored = rebuilt.filter((host) => restore && isVoter(host));
  for (const { name } of restored)
    lines.push(
      `${name} is reinstalled from the backup ${restore!.id.slice(0, 8)}: the cloud forgets what is younger`,
    );
  for (const host of rebuilt.filter((each) => !restored.includes(each))) {
    const parts = [`${host.name} is reinstalled: the data on its system disk is lost`];
    if (isOnlyController({ hosts }, host)) {
      parts.push("it is the only controller, so OpenStack's databases are lost too");
    } else if (isVoter(host)) {
      const all = hosts.filter(isVoter).length;
      const left = [others(host, "controller"), others(host, "witness")].filter(Boolean).join(", ");
      parts.push(
        `quorum: ${all - 1} of ${all} ${hosts.some(isWitness) ? "votes" : "controllers"} are left until it is back (${left}), and ${spare(all - 1, all)}`,
      );
    }
    if (host.roles.includes("storage"))
      parts.push(
        backend === "inventory" && host.disks.length === 0
          ? "data: its OSD is a file on that disk, and is lost too"
          : "data: it adopts the OSDs on its Ceph disks",
      );
    if (host.roles.includes("volume"))
      parts.push(
        "its volumes are down until it is back, and are lost if their group is on that disk",
      );
    if (host.roles.includes("network") && hosts.length > 1)
      parts.push(
        `gateways: ${others(host, "network") || "no host"} ${others(host, "network").includes(",") ? "carry" : "carries"} floating IPs and routers until it is back`,
      );
    if (host.roles.includes("compute") && !isOnlyController({ hosts }, host))
      parts.push("its servers (VMs) start again when it is back");
    lines.push(parts.join("; "));
    if (host.state === "drained")
      refusals.push(
        `${host.name} cannot be reinstalled and drained at once. Fix: do one after the other`,
      );
  }
  for (const host of hosts) {
    const former = before.get(host.name);
    if (former !== undefined && host.rebuild < former.rebuild)
      refusals.push(
        `hosts: ${host.name} has rebuild ${host.rebuild}, but ${former.rebuild} is done already. Fix: set it to ${former.rebuild}, or higher to reinstall the host`,
      );
  }
  // No majority is left that could be lost.
  if (restored.length > 0) return { lines, refusals, rebuilt, restored, departing };
  const changing = [...rebuilt, ...added].filter(isCounted).map(({ name }) => name);
  // Storage hosts keep their data, so several may be reinstalled: storage-life.ts asks Ceph.
  const controllers = rebuilt.filter(isVoter);
  if (controllers.length > 1 || (rebuilt.some(isCounted) && added.some(isCounted)))
    refusals.push(
      `${changing.join(" and ")} can't be reinstalled or added at the same time: the cloud could lose its majority, or the last copy of data. Fix: do one, wait until \`./cloud status\` is healthy, then the next`,
    );
  const gateways = hosts.filter(
    ({ roles, state }) => roles.includes("network") && state === "active",
  );
  if (gateways.length > 1 && gateways.every((host) => rebuilt.includes(host)))
    refusals.push(
      `${gateways.map(({ name }) => name).join(" and ")} are all hosts with the role network: no server (VM) could be reached from outside. Fix: do one, wait until \`./cloud status\` is healthy, then the next`,
    );
  return { lines, refusals, rebuilt, departing };
}

/** The controllers that stay have to be a majority of the former ones, without help from one that is new. */
function departureRefusals(
  known: readonly KnownHost[],
  hosts: readonly HostConfig[],
  departing: readonly Departure[],
  rebuilt: readonly HostConfig[],
): string[] {
  const leaving = departing.filter(isVoter);
  if (leaving.length === 0) return [];
  const names = leaving.map(({ host }) => host.name).join(" and ");
  const former = known.filter(isVoter);
  const planned = hosts.filter(isVoter);
  const joining = planned.filter(
    (host) => rebuilt.includes(host) || !former.some(({ name }) => name === host.name),
  );
  if (joining.length > 0)
    return [
      `${names} can't retire while ${joining.map(({ name }) => name).join(" and ")} joins the controllers. Fix: let it join in one \`up\`, and retire in the next`,
    ];
  const left = planned.filter(({ state }) => state !== "absent").length;
  return 2 * left > former.length
    ? []
    : [
        `without ${names}, ${left} of ${former.length} controllers would run, which is no majority. Fix: retire fewer in one \`up\`, or bring an absent one back`,
      ];
}

function spare(left: number, all: number): string {
  const more = left - (Math.floor(all / 2) + 1);
  return more === 0 ? "if one more fails, the cloud stops" : `${more} more can fail`;
}

/** Reasons not to reinstall a host now, from the other hosts and from itself. */
export async function objections(cloud: Cloud, host: HostConfig): Promise<string[]> {
  const { stack } = cloud;
  const staying = cloud.hosts.filter(({ name }) => name !== host.name);
  const counted = isVoter(host) ? BY_MAJORITY : [];
  const wrong = (await cloudHealth({ ...cloud, hosts: staying }))
    .filter(({ service, ok }) => counted.includes(service) && !ok)
    .map(
      ({ host: where, service, detail }) =>
        `${where} ${service}: ${detail}. Fix: repair that first`,
    );
  if (host.roles.includes("controller") && !isOnlyController(cloud, host)) {
    const state = await nodeState(staying, stack, host.name);
    if (state !== "offline") {
      wrong.push(
        state === "unclean"
          ? `Pacemaker doesn't know whether ${host.name} is off. Fix: switch it off, then run \`pcs stonith confirm ${host.name}\` on another controller`
          : `${host.name} is ${state} in Pacemaker. Fix: switch it off first, so that the others take over`,
      );
    }
  }
  if (host.roles.includes("compute")) {
    const guests = await runningGuests(host, cloud);
    if (guests.length > 0)
      wrong.push(
        `${host.name} runs ${plural(guests.length, "VM")}. Fix: run \`./cloud host drain ${host.name}\` and \`./cloud up\` first. If they may stop, switch the host off`,
      );
  }
  return wrong;
}

/** Of a host that answers; one that is lost runs nothing any more. A machine that was just installed has no libvirt. */
async function runningGuests(host: HostConfig, { backend, stack }: Cloud): Promise<string[]> {
  const command = "if command -v virsh >/dev/null; then virsh list --name --state-running; fi";
  try {
    const names = await onHost(stack, host, command, { limitSeconds: 40 });
    return names.split("\n").filter(Boolean);
  } catch (error) {
    const { message } = error as Error;
    if (isLost({ backend }, error)) return [];
    throw new Error(
      `expected a list of the servers (VMs) on ${host.name}, got ${message}. Fix: run \`./cloud credentials\`. If the host is lost, switch it off`,
      { cause: error },
    );
  }
}

/** What the controllers among these say of another in Pacemaker: online, unclean, or offline and known to be. */
export async function nodeState(
  hosts: readonly HostConfig[],
  stack: string,
  name: string,
): Promise<"offline" | "online" | "unclean"> {
  const answer = await askAny(hosts, "controller", stack, "crm_mon --one-shot --output-as=xml");
  return stateIn(answer, name);
}

/** @param status The XML of crm_mon. */
export function stateIn(status: string, name: string): "offline" | "online" | "unclean" {
  const parser = new XMLParser({
    attributeNamePrefix: "",
    ignoreAttributes: false,
    isArray: (tag) => tag === "node",
  });
  const { nodes } = (parser.parse(status) as PacemakerStatus)["pacemaker-result"];
  const node = nodes.node.find((each) => each.name === name);
  if (node?.unclean === "true") return "unclean";
  return node?.online === "true" ? "online" : "offline";
}

interface PacemakerStatus {
  readonly "pacemaker-result": {
    readonly nodes: { readonly node: readonly Record<"name" | "online" | "unclean", string>[] };
  };
}

type Asked = Parameters<typeof onHost>[3];

/** The first of these hosts that answers. */
export async function askAny(
  hosts: readonly HostConfig[],
  role: HostConfig["roles"][number],
  stack: string,
  command: string,
  options: Asked | ((host: HostConfig) => Asked) = { limitSeconds: 40 },
): Promise<string> {
  const problems: string[] = [];
  for (const host of hosts.filter(({ roles }) => roles.includes(role))) {
    try {
      return await onHost(
        stack,
        host,
        command,
        typeof options === "function" ? options(host) : options,
      );
    } catch (error) {
      problems.push(`${host.name}: ${(error as Error).message}`);
    }
  }
  const reasons = problems.length > 0 ? ` (${problems.join("; ")})` : "";
  throw new Error(`no host with the role ${role} answers${reasons}. Fix: see ./cloud status`);
}
