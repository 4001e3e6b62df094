import type { Catalogue } from "../../components/config/catalogue";
import { OTHER } from "../../components/config/secret-names";
import { withDeletedServices } from "../../components/core/removal";
import type { Impact, Service } from "../../components/core/service";
import { MEMBER } from "../../components/hosts/members";
import { secretsIn } from "../../components/core/document";
import { documentOf, nameOf, type Plan } from "../plan";
import { type Change, changesOf, compare } from "./changes";
import { ACCOUNT } from "../../components/openstack/registration";
import { packageUpdates, restores } from "./operations";
import { halts, isOfRelease, moveOf, releaseEffects } from "./release";
import { securitySteps } from "./security";
import { shortType } from "./text";

/** What of a plan users or operators may notice, in the order in which it happens. Pure. */

export interface Event {
  /** From 1. Events of the same number may happen at the same time. */
  readonly order: number;
  readonly what: string;
  /** `restarts`, `is deleted` … */
  readonly how: string;
  readonly notice: string;
  /** None for what is not on a host. */
  readonly hosts: readonly string[];
  /** One host after the other. */
  readonly turns: boolean;
  /** One host first, then a share of the others at a time. */
  readonly batches?: true;
  readonly apiCallsMayFail: boolean;
  /** Running servers (VMs) lose packets, or wait for their volumes. */
  readonly serversPause: boolean;
  /** What is gone afterwards: the thing itself, its address, or `up`'s control of it. */
  readonly loses?: "itself" | "address" | "control";
}

/** What one change does. */
export type Effect = Pick<Event, "what" | "how" | "notice"> &
  Partial<Pick<Event, "turns" | "apiCallsMayFail" | "serversPause" | "loses">> & {
    /** For all hosts at once. */
    readonly everywhere?: true;
    /** Before all steps. */
    readonly first?: true;
  };

export function eventsOf(
  catalogue: Catalogue,
  plan: Plan,
  changes: readonly Change[] = changesOf(plan),
): Event[] {
  const { services } = withDeletedServices(
    catalogue,
    plan.steps.flatMap(({ oldState }) => oldState ?? []),
  );
  const files = changedFiles(changes);
  const installs = installsOf(plan);
  const alone = servicesOnOneHost(services, installs);
  const ended = switchedOff(services, installs, changes);
  const move = moveOf(services, changes);
  const found = changes.flatMap((change) =>
    [
      ...removals(services, change, changes, ended),
      ...(
        halts(change, move) ??
        restarts(services, change, files.get(change.host ?? "") ?? new Map<string, ChangedFile>())
      ).map((effect) =>
        alone.has(change.component) && effect.turns ? { ...effect, ...NO_OTHER_HOST } : effect,
      ),
      ...clusterEvents(change),
      ...otherUpdates(change),
      ...rotations(change),
      ...packageUpdates(services, change, changes),
      ...restores(change, changes),
      ...securitySteps(change),
      ...releaseEffects(change, move),
    ].map((effect) => ({ effect, change })),
  );
  const depths = depthsOf(plan, new Set(found.map(({ change }) => change.urn)));
  const events = new Map<string, Event>();
  for (const { change, effect } of found) {
    const { everywhere, first, ...rest } = effect;
    const key = JSON.stringify(rest);
    const { batches, hosts = [], order = Infinity } = events.get(key) ?? {};
    const place = move
      ? 1 + move.order.findIndex(({ name }) => name === change.after?.step.service)
      : (depths.get(change.urn) ?? 0);
    // Pulumi deletes at the end.
    const depth = change.op === "delete" ? Number.MAX_SAFE_INTEGER : first ? -1 : place;
    const host = everywhere || change.host === undefined ? [] : [change.host];
    events.set(key, {
      ...{ turns: false, apiCallsMayFail: false, serversPause: false, ...rest },
      ...((batches ?? change.isBatched) && { batches: true }),
      order: Math.min(order, depth),
      hosts: [...new Set([...hosts, ...host])].sort(),
    });
  }
  const orders = [...new Set([...events.values()].map(({ order }) => order))].sort((a, b) => a - b);
  return [...events.values()]
    .map((event) => ({ ...event, order: orders.indexOf(event.order) + 1 }))
    .sort((a, b) => a.order - b.order || compare(a.what, b.what) || compare(a.how, b.how));
}

type Installs = readonly { readonly host: string; readonly service: string }[];

/** Which hosts have which services after `up`. */
function installsOf({ steps }: Plan): Installs {
  return steps
    .filter(({ urn }) => nameOf(urn).includes("-install-"))
    .flatMap(({ newState }) => documentOf(newState)?.step ?? []);
}

// ---- What is replaced or removed --------------------------------------------------------------------------------

function removals(
  services: readonly Service[],
  change: Change,
  changes: readonly Change[],
  ended: readonly Service[],
): Effect[] {
  const { deletedWith, host, name, op, type } = change;
  // A site's resources of different types often share a name.
  const what = change.isSite ? `${name} (${shortType(type)})` : name;
  if (op === "create" || op === "update")
    return isDrain(change) ? [change.component === "ceph" ? EMPTIED : DRAINED] : [];
  const gone = op === "delete";
  if (gone && isOfRelease(change)) return [];
  if (!gone && !op.includes("replace")) {
    const notice = "unknown to this report: see `./cloud preview --diff`";
    return [{ what, how: `has the operation ${op}`, notice, loses: "itself" }];
  }
  const virtual = name.startsWith("libvirt-domain-");
  if (virtual || name.startsWith("lab-host-")) {
    const balances = changes.some((each) => each.host === host && each.component === "haproxy");
    const disk = virtual ? (gone ? "disks" : "root disk") : "disk";
    const stores = changes.some((each) => each.host === host && each.component === "ceph");
    const kept = virtual || stores ? "; its Ceph disk stays" : "";
    return [
      {
        what: `the host with its ${disk}`,
        how: gone ? "is deleted" : "is reinstalled",
        notice: gone
          ? "all data on it is lost"
          : `it is powered off, servers and data on it are lost, and all its steps run again${kept}`,
        apiCallsMayFail: balances,
        loses: "itself",
      },
    ];
  }
  // The host's own line covers it.
  const machine = changes.find(({ urn }) => urn === deletedWith);
  if (host !== undefined && (gone ? machine?.op === "delete" : machine?.op.includes("replace")))
    return [];
  if (!gone && isImageOfService(services, change)) {
    const notice = "nobody: the old one stays until the end of `up`";
    return [{ what: `the image of ${change.component}`, how: "is replaced", notice }];
  }
  if (!gone) {
    const reasons = change.replaceReasons.join(", ");
    return [
      {
        what,
        how: "is replaced",
        notice: `it cannot be changed in place${reasons && ` (${reasons})`}; what uses it may fail meanwhile`,
        apiCallsMayFail: type.startsWith("openstack:"),
        loses: "itself",
      },
    ];
  }
  if (type === MEMBER) {
    const notice = "drain it first, or Pulumi refuses; Nova, Placement and OVN forget it";
    return [{ what: host ?? name, how: "leaves the cloud", notice, loses: "control" }];
  }
  // Draining a host stops the services that it loses.
  if (changes.some((each) => each.host === host && isDrain(each))) return [];
  if (change.forgotten && becomesAbsent(host, changes)) return [ABSENT];
  // The service comes back.
  if (change.before?.step.stage === "stop") return [];
  const removed = removedService(services, change, changes);
  // Its component and its account need no line: the account stays.
  if (removed) return change.before ? stopping(removed) : [];
  // A site's also stops on single hosts.
  const stopped = services.filter(
    (each) => ended.includes(each) || (each.layer === "site" && hasStop(each)),
  );
  const off = stopped.find((each) => each.name === change.before?.step.service);
  if (off) {
    const notice = off.removal?.notice ?? "everyone who relies on it. Its files and data stay";
    return [{ what: off.name, how: "stops", notice, loses: "control" }];
  }
  if (change.forgotten) {
    return [
      {
        what: change.before ? `what ${change.component} has set up` : `what ${name} has made`,
        how: "is left as it is",
        notice: "nothing is undone: it keeps running, and `up` no longer manages it",
        loses: "control",
      },
    ];
  }
  return [{ what, how: "is deleted", notice: "everyone who uses it", loses: "itself" }];
}

/** `up` builds it, so nothing is lost with it. */
function isImageOfService(services: readonly Service[], { component, type }: Change): boolean {
  return (
    type === "openstack:images/image:Image" &&
    services.some(({ image, name }) => image !== undefined && name === component)
  );
}

/** The service that a deleted resource belongs to, if the cloud loses that service: it leaves Keystone's catalogue. */
function removedService(
  services: readonly Service[],
  { before, name }: Change,
  changes: readonly Change[],
): Service | undefined {
  const own = before?.step.service ?? name.replace(ACCOUNT, "");
  const leaves = changes.some(
    (each) => each.op === "delete" && each.name === `registration-service-${own}`,
  );
  return leaves ? services.find((each) => each.name === own) : undefined;
}

/** The services that no host has any longer, and of which `up` stops something. */
function switchedOff(
  services: readonly Service[],
  installs: Installs,
  changes: readonly Change[],
): Service[] {
  return services
    .filter(hasStop)
    .filter(
      ({ name }) =>
        !installs.some(({ service }) => service === name) &&
        changes.some(
          ({ before }) => before?.step.service === name && before.step.stage === "install",
        ),
    );
}

function hasStop({ ownUnits = [], removal, units = [] }: Service): boolean {
  return removal !== undefined || units.length + ownUnits.length > 0;
}

function stopping({ layer, name, panels }: Service): Effect[] {
  const notice = `everyone who uses it. Its data and its account stay, for the day it is in \`${layer === "site" ? "extensions" : "services"}\` again`;
  const dashboard = {
    what: "Apache",
    how: "restarts",
    notice: `the dashboard loses the pages of ${name}`,
    turns: true,
  };
  return [
    { what: name, how: "stops", notice, apiCallsMayFail: true },
    ...(panels ? [dashboard] : []),
  ];
}

/** The host loses even its first step, but stays a member of the cloud. */
function becomesAbsent(host: string | undefined, changes: readonly Change[]): boolean {
  const deleted = changes.filter((each) => each.host === host && each.op === "delete");
  return (
    deleted.some(({ name }) => name.startsWith("base-runner-")) &&
    !deleted.some(({ type }) => type === MEMBER)
  );
}

const ABSENT: Effect = {
  what: "the host",
  how: "is marked absent",
  notice:
    "Pulumi forgets its steps, and deletes nothing on it. Servers (VMs) that are still there won't be evacuated",
  loses: "control",
};

function isDrain({ before, after }: Change): boolean {
  return (
    after?.step.stage !== "drain" &&
    after?.params?.state === "drained" &&
    before?.params?.state !== "drained"
  );
}

const DRAINED: Effect = {
  what: "the host",
  how: "is drained",
  notice:
    "running servers move to other hosts without a stop, and stopped ones too; then the services that only servers need stop there",
};

const EMPTIED: Effect = {
  ...DRAINED,
  notice: "Ceph moves its data to other hosts, which slows volumes down; then its OSDs are removed",
};

// ---- What restarts ----------------------------------------------------------------------------------------------

interface ChangedFile {
  readonly before: string;
  readonly after: string;
  /** A secret in it has a new version. */
  readonly rotated: boolean;
}

/** By host and path, whichever step writes them. */
function changedFiles(changes: readonly Change[]): Map<string, Map<string, ChangedFile>> {
  const byHost = new Map<string, Map<string, ChangedFile>>();
  for (const { host = "", before, after, secrets } of changes) {
    if (!before || !after) continue;
    const files = byHost.get(host) ?? new Map<string, ChangedFile>();
    byHost.set(host, files);
    for (const path of Object.keys({ ...before.files, ...after.files })) {
      const [was, now] = [before.files?.[path], after.files?.[path]];
      const used = now ? secretsIn({ [path]: now }) : [];
      const rotated = secrets.some(({ name }) => used.includes(name));
      if (was?.content !== now?.content || rotated)
        files.set(path, { before: was?.content ?? "", after: now?.content ?? "", rotated });
    }
  }
  return byHost;
}

/** Services whose restarts count on other hosts, and that have none. */
function servicesOnOneHost(services: readonly Service[], installs: Installs): Set<string> {
  const hosts = ({ name }: Service): number =>
    new Set(installs.filter(({ service }) => service === name).map(({ host }) => host)).size;
  return new Set(
    services
      .filter((each) => each.mode === "active/active" && hosts(each) === 1)
      .map(({ name }) => name),
  );
}

const NO_OTHER_HOST = { notice: "all who use it: no other host takes over", apiCallsMayFail: true };

function restarts(
  services: readonly Service[],
  { after, op }: Change,
  files: ReadonlyMap<string, ChangedFile>,
): Effect[] {
  // What runs for the first time interrupts nothing.
  if (!after || op !== "update") return [];
  const service = services.find(({ name }) => name === after.step.service);
  return (service?.impacts ?? [])
    .filter(({ stage = "start" }) => stage === after.step.stage)
    .filter((each) => [...files].some(([path, file]) => isFor(each, path) && isRead(each, file)))
    .map(({ apiCallsMayFail, how, notice, serversPause = false, turns, what }) => {
      return { apiCallsMayFail, how, notice, serversPause, turns, what };
    });
}

/** Whether more of it changes than lines that wait for the next start. */
function isRead({ exceptLines }: Impact, { before, after, rotated }: ChangedFile): boolean {
  if (exceptLines === undefined || rotated) return true;
  const lines = (text: string): string =>
    text
      .split("\n")
      .filter((line) => !line.startsWith(exceptLines))
      .join("\n");
  return lines(before) !== lines(after);
}

export function isFor({ files }: Pick<Impact, "files">, path: string): boolean {
  return files.some((each) =>
    each.endsWith("*") ? path.startsWith(each.slice(0, -1)) : path === each,
  );
}

// ---- What Pacemaker does ----------------------------------------------------------------------------------------

/** Pacemaker restarts a resource whose agent or parameters change, wherever it runs and at once. */
function clusterEvents({ after, before, op }: Change): Effect[] {
  if (op !== "update" || after?.step.service !== "pacemaker" || after.step.stage !== "bootstrap")
    return [];
  const now = primitives(after.params?.resources);
  return [...primitives(before?.params?.resources)].flatMap(([id, from]) => {
    const to = now.get(id);
    if (from === to) return [];
    return [{ what: id, everywhere: true, ...clusterEvent(id, from, to) }];
  });
}

function clusterEvent(id: string, from: string, to: string | undefined): Omit<Effect, "what"> {
  const apiCallsMayFail = true;
  if (to === undefined && id.startsWith("fence-"))
    return { how: "is stopped and removed", notice: "nobody" };
  if (to === undefined) {
    const notice = "everyone who uses it";
    return { how: "is stopped and removed", notice, apiCallsMayFail, loses: "itself" };
  }
  if (id.startsWith("fence-"))
    return { how: "restarts", notice: "nobody, unless a host must be fenced meanwhile" };
  if (id.startsWith("vip-")) {
    const [old, address] = [from, to].map(
      (each) => /name="ip" value="([^"]*)"/.exec(each)?.[1] ?? "?",
    );
    return old === address
      ? { how: "fails over", notice: "connections to the address are cut", apiCallsMayFail }
      : {
          how: `changes its address to ${address!}`,
          notice: `clients of ${old!} fail until they use ${address!}`,
          apiCallsMayFail,
          loses: "address",
        };
  }
  // components/ha/pacemaker/bootstrap.sh changes these without a restart.
  const rest = (text: string): string =>
    text.replace(/name="(cluster_host_map|wsrep_cluster_address)" value="[^"]*"/g, "");
  if (id === "galera" && rest(from) === rest(to))
    return { how: "learns its new members", notice: "nobody: new members begin with a copy" };
  const notice = "Pacemaker restarts it on all controllers at once";
  return { how: "restarts", notice, apiCallsMayFail };
}

/** Agent and parameters of each resource by id. Its operations can change without a restart. */
function primitives(xml: unknown): Map<string, string> {
  const found = String(xml).matchAll(/<primitive id="([^"]+)"([^>]*)>([^]*?)<\/primitive>/g);
  return new Map(
    [...found].map(([, id = "", agent = "", body = ""]) => [
      id,
      agent + (/<instance_attributes[^]*<\/instance_attributes>/.exec(body)?.[0] ?? ""),
    ]),
  );
}

// ---- What is no step of a service -------------------------------------------------------------------------------

function otherUpdates({ blinded, name, op, texts, type }: Change): Effect[] {
  if (op !== "update") return [];
  if (name.startsWith("lab-host-")) {
    const what = "the lab's host";
    return texts.some(({ diff }) => diff.lines.some((line) => /^[-+]\s*role:/.test(line)))
      ? [{ what, how: "is refused", notice: "its disk was made for other roles: add a new host" }]
      : [
          {
            what,
            how: "may restart",
            notice: "a change of its networks or devices powers it off and on",
            apiCallsMayFail: true,
          },
        ];
  }
  if (name.startsWith("libvirt-size-")) {
    const notice = "nobody: disks grow at once, memory and processors at the next power cycle";
    return [{ what: "the virtual machine's size", how: "changes in place", notice }];
  }
  if (type.startsWith("openstack:") && blinded.length > 0)
    return [{ ...ROTATED, what: `${blinded.join(", ")} of ${name}` }];
  return [];
}

const ROTATED = {
  how: "changes",
  notice: "services that still have the old one can't log in with it until they restart",
  apiCallsMayFail: true,
};

/** A step gives a new password to the database, the message bus, Ceph or a BMC before all services have it. */
function rotations({ after, op, secrets }: Change): Effect[] {
  if (op !== "update" || !after) return [];
  const { service, stage } = after.step;
  const gives =
    stage === "bootstrap" ||
    ["rabbitmq start", "pacemaker configure"].includes(`${service} ${stage}`);
  return (
    secrets
      .filter(({ from, name, to }) => gives && from && to && name !== "corosync-authkey")
      // Servers accept both.
      .filter(({ name }) => !/^(other|tls)-/.test(name) && !after.secrets?.[OTHER + name])
      .map(({ name }) => ({
        ...ROTATED,
        what: `the secret ${name}`,
        ...(service === "pacemaker"
          ? { notice: "no host can be fenced until BMC and cluster agree", apiCallsMayFail: false }
          : {}),
      }))
  );
}

// ---- Order ------------------------------------------------------------------------------------------------------

/** How many of these come before each resource, along the longest way through all it waits for. */
function depthsOf(plan: Plan, counted: ReadonlySet<string>): Map<string, number> {
  const dependencies = new Map(
    plan.steps.map(({ urn, newState }) => [urn, newState?.dependencies ?? []]),
  );
  const depths = new Map<string, number>();
  const depth = (urn: string): number => {
    const known = depths.get(urn);
    if (known !== undefined) return known;
    // A file that was edited may have a circle.
    depths.set(urn, 0);
    const before = (dependencies.get(urn) ?? []).map(
      (each) => depth(each) + (counted.has(each) ? 1 : 0),
    );
    depths.set(urn, Math.max(0, ...before));
    return depths.get(urn)!;
  };
  for (const urn of dependencies.keys()) depth(urn);
  return depths;
}
