import type { Json } from "../../components/access/openstack";
import { printable, some } from "../../components/util/text";
import type { ApiAttachment, ApiProject, ApiServer, ApiVolume } from "../import/api";

/** What components/operations/server-backup/job/server_backup.py prints, and the choice of backups from it. */

export interface ListedDisk {
  /** A volume's, or the name of Nova's image in Ceph. */
  readonly id: string;
  readonly name: string;
  readonly bytes: number;
}

/** A server, or a volume without one. */
export interface Listed {
  readonly kind: "server" | "volume";
  readonly name: string;
  readonly project: string;
  readonly projectId: string;
  /** Seconds since 1970. One whose backup has failed keeps an older one. */
  readonly time: number;
  /** During its snapshots. */
  readonly state: "frozen" | "off" | "paused" | "running" | "still";
  readonly disks: readonly ListedDisk[];
}

/** A snapshot of restic. */
export interface Backup {
  readonly id: string;
  readonly cloud: string;
  readonly policy: string;
  readonly time: string;
  readonly items: Readonly<Record<string, Listed>>;
}

export interface Entry {
  readonly project: string;
  readonly disks: readonly (ListedDisk & { readonly encrypted: boolean; readonly nova?: string })[];
  /** The APIs' answers. Neutron's lists are there by their paths. */
  readonly records: Readonly<Record<string, unknown>> & {
    readonly server?: ApiServer;
    readonly volumes: readonly ApiVolume[];
    readonly attachments?: readonly ApiAttachment[];
  };
}

export interface Catalogue {
  readonly items: Readonly<Record<string, Entry>>;
  readonly networking: Readonly<Record<string, readonly Json[]>>;
  readonly projects: Readonly<
    Record<string, ApiProject & { readonly domain: string; readonly quotas: Json | null }>
  >;
}

/** The backup of one server or volume. */
export interface Choice extends Listed {
  readonly id: string;
  readonly backup: string;
  /** Whether only some of its disks are wanted. */
  readonly isPart: boolean;
}

export interface Wish {
  /** Names or ids of servers, volumes or disks. */
  readonly names: readonly string[];
  readonly project?: string | undefined;
  /** The beginning of a backup's id, or the latest time. */
  readonly at?: string | Date | undefined;
}

/** The oldest first. One that several backups have is there once. */
export function versions(backups: readonly Backup[]): Choice[] {
  const all = backups.flatMap(({ id: backup, items }) =>
    Object.entries(items).map(([id, item]) => ({ ...item, id, backup, isPart: false })),
  );
  return [...new Map(all.map((each) => [`${each.id} ${each.time}`, each])).values()].sort(
    (a, b) => a.time - b.time,
  );
}

/** The item itself, or only the disk of this name. */
export function named(choice: Choice, name: string): Choice[] {
  if ([choice.id, choice.name].includes(name)) return [choice];
  return choice.disks
    .filter((disk) => [disk.id, disk.name].includes(name))
    .map((disk) => ({ ...choice, disks: [disk], isPart: true }));
}

export const inProject = (project: string | undefined) => (each: Listed) =>
  project === undefined || [each.project, each.projectId].includes(project);

function refuse(what: string, fix = "see ./cloud server-backup list"): never {
  throw new Error(printable(`${what}. Fix: ${fix}`));
}

/** The newest backup of each, up to that time. */
export function choose(backups: readonly Backup[], { at, names, project }: Wish): Choice[] {
  const given = typeof at === "string" ? backups.filter(({ id }) => id.startsWith(at)) : backups;
  if (typeof at === "string" && given.length !== 1)
    refuse(`expected one backup ${at}, got ${given.length}`);
  const isInTime = ({ time }: Listed): boolean =>
    !(at instanceof Date) || 1000 * time <= at.getTime();
  const all = versions(given).filter(isInTime).filter(inProject(project));
  if (project !== undefined && new Set(all.map(({ projectId }) => projectId)).size > 1)
    refuse(
      `expected one project ${project}, got several`,
      `give its id: ${some([...new Set(all.map(({ projectId }) => projectId))])}`,
    );
  if (names.length === 0) return wholeProject(given, all, isInTime, project!);
  const chosen = names.map((name) => {
    const found = all.flatMap((each) => named(each, name));
    const ids = new Set(found.map(({ disks, id, isPart }) => (isPart ? disks[0]!.id : id)));
    if (ids.size > 1)
      refuse(
        `expected one server or volume ${name}, got ${ids.size}`,
        `give its id: ${some([...ids])}`,
      );
    return (
      found.at(-1) ??
      refuse(`there is no backup of ${name}${at instanceof Date ? " up to that time" : ""}`)
    );
  });
  const disks = chosen.flatMap((each) => each.disks);
  const twice = disks.find((disk, i) => disks.findIndex(({ id }) => id === disk.id) < i);
  return twice
    ? refuse(`${twice.name} is chosen twice`, "name either the server or its disk")
    : chosen;
}

/** What it had at its last backup, and not what it had deleted before that. */
function wholeProject(
  backups: readonly Backup[],
  all: readonly Choice[],
  isInTime: (item: Listed) => boolean,
  project: string,
): Choice[] {
  const usable = backups.filter(({ items }) => {
    const own = Object.values(items).filter(inProject(project));
    return own.length > 0 && own.every(isInTime);
  });
  const newest = new Map(usable.map((each) => [`${each.cloud} ${each.policy}`, each]));
  const ids = new Set([...newest.values()].flatMap(({ items }) => Object.keys(items)));
  const latest = [
    ...new Map(all.filter(({ id }) => ids.has(id)).map((each) => [each.id, each])).values(),
  ];
  // A volume that was attached later is in its server's backup too.
  const owner = new Map(
    latest
      .toSorted((a, b) => a.time - b.time)
      .flatMap((each) => each.disks.map(({ id }) => [id, each] as const)),
  );
  const chosen = latest
    .map((each) => ({ ...each, disks: each.disks.filter(({ id }) => owner.get(id) === each) }))
    .filter(({ disks }) => disks.length > 0);
  return chosen.length > 0 ? chosen : refuse(`there is no backup of the project ${project}`);
}
