import { type Lock, parseLock } from "../../components/config/release";
import { notClosedBy, type UpdateRecord } from "../../components/config/update-record";
import { grouped, plural, some, table } from "../../components/util/text";
import type { OpenInLock } from "./lock";

/** What `./cloud update --list` prints. */

export interface OpenAdvisory {
  readonly name: string;
  readonly source: "debian" | "openstack";
  readonly package: string;
  readonly version: string;
  /** null is unknown, as when Debian fixes its copy of the code, and OpenStack runs another. */
  readonly closedByUpdate: boolean | null;
}

export interface UpdateList {
  /** null: no host was asked. */
  readonly debian: Omit<UpdateRecord, "format"> | null;
  /** null: it comes from Debian's packages. */
  readonly openstack: {
    readonly release: string;
    readonly packages: Readonly<Record<string, { from?: string; to?: string }>>;
    readonly checkedAgainstPypi: boolean;
  } | null;
  readonly advisories: readonly OpenAdvisory[];
}

/** The stack's lock file, and the text of the one that an update would write. */
export interface Locks {
  readonly now: Lock;
  readonly open: OpenInLock;
  readonly next: string;
}

export function updateList(record?: UpdateRecord, locks?: Locks): UpdateList {
  return {
    debian: record ? { snapshot: record.snapshot, groups: record.groups } : null,
    openstack: locks ? lockChanges(locks) : null,
    advisories: [...(locks ? ofLock(locks) : []), ...(record ? ofDebian(record) : [])],
  };
}

function lockChanges({ next, now, open }: Locks): UpdateList["openstack"] {
  const [from, to] = [now.versions, parseLock(next).versions];
  const changed = Object.keys({ ...from, ...to }).filter((name) => from[name] !== to[name]);
  return {
    release: now.release,
    packages: Object.fromEntries(
      changed.map((name) => [
        name,
        { ...(from[name] && { from: from[name] }), ...(to[name] && { to: to[name] }) },
      ]),
    ),
    checkedAgainstPypi: open.isChecked && isChecked(next),
  };
}

const isChecked = (lock: string): boolean => !lock.includes("\n# Not checked against advisories.");

function ofLock({ next, now, open }: Locks): OpenAdvisory[] {
  const after = parseLock(next).versions;
  // If PyPI answered only for today's versions, its silence about the next ones closes nothing.
  const isKnown = isChecked(next) || !open.isChecked;
  return open.advisories.map((each) => {
    const [version, to] = [now.versions[each.package]!, after[each.package]];
    const stays = next.includes(`\n# Open: ${each.package} ${to ?? ""} has ${each.name}\n`);
    return {
      ...each,
      source: "openstack",
      version,
      closedByUpdate: to === version || stays ? false : isKnown || null,
    };
  });
}

function ofDebian({ groups }: UpdateRecord): OpenAdvisory[] {
  const all = groups.flatMap((group) => {
    const doubtful = notClosedBy(group);
    return Object.entries(group.packages).flatMap(([name, { closes = [], from, replaced = [] }]) =>
      [...closes, ...replaced].map((cve): OpenAdvisory => ({
        name: cve,
        package: name,
        source: "debian",
        version: from ?? "none",
        closedByUpdate: !doubtful.includes(cve) || null,
      })),
    );
  });
  return grouped(all, (each) => JSON.stringify(each)).map(([first]) => first!);
}

export function listLines({ advisories, debian, openstack }: UpdateList): string[] {
  const pending = [
    ...(debian?.groups ?? []).flatMap(({ hosts, packages, reboot, restarts }) =>
      section(some(hosts), packages, reboot ? "reboots" : restarted(restarts)),
    ),
    ...(openstack && Object.keys(openstack.packages).length > 0
      ? section(`OpenStack ${openstack.release}`, openstack.packages, "restarts: all its services")
      : []),
  ];
  // A kernel has hundreds.
  const rows = grouped(advisories, (each) => JSON.stringify({ ...each, name: "" })).map((alike) => {
    const { closedByUpdate, package: name, version } = alike[0]!;
    const fate = closedByUpdate === null ? "may stay open" : closedByUpdate ? "closed" : "open";
    return [name, version, fate, some(alike.map((each) => each.name))];
  });
  return [
    ...(pending.length > 0 ? pending : ["There is nothing to update."]),
    "",
    ...(rows.length > 0
      ? table([["package", "version", "after the update", "open advisories"], ...rows])
      : ["No open advisory is known."]),
    ...(openstack?.checkedAgainstPypi === false ? ["PyPI's advisories were not checked."] : []),
    ...(debian ? [] : ["Debian's packages were not checked."]),
  ];
}

const restarted = (services: readonly string[]): string =>
  `restarts: ${services.join(", ") || "nothing"}`;

function section(
  title: string,
  packages: Readonly<Record<string, { from?: string | undefined; to?: string | undefined }>>,
  effect: string,
): string[] {
  const entries = Object.entries(packages);
  return [
    `${title}: ${plural(entries.length, "package")}`,
    ...entries.map(([name, { from = "none", to = "none" }]) => `  ${name} ${from} -> ${to}`),
    `  ${effect}`,
  ];
}
