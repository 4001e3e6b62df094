import * as path from "node:path";
import type { Role } from "../../../../components/config";
import { type Reading, readSite } from "./ansible";
import { globalsIn, inventoriesOf } from "./files";
import { Overrides } from "./overrides";
import { PLAYBOOK_VARIABLES, Settings } from "./settings";
import { isTrue } from "./template";

/** A site of kolla-ansible, as its files describe it. */
export interface Site {
  readonly folder: string;
  readonly reading: Reading;
  readonly settings: Settings;
  readonly overrides: Overrides;
  /** Those that have a role in the new cloud, the controllers first. */
  readonly hosts: readonly SiteHost[];
}

export interface SiteHost {
  /** As in the inventory. */
  readonly name: string;
  readonly roles: readonly Role[];
}

export async function openSite(folder: string, inventories?: readonly string[]): Promise<Site> {
  const globals = globalsIn(folder);
  const sources = inventoriesOf(folder, inventories);
  const reading = await readSite(globals, sources, PLAYBOOK_VARIABLES);
  const controllers = membersOf(reading, "control");
  if (controllers.length === 0) {
    const [file, why] = reading.skipped[0] ?? [];
    throw new Error(
      `--from-kolla: expected hosts in the group control of ${sources.join(" and ")}, got none. Fix: ${file ? `${file} ${why!}, so save its hosts: ansible-inventory -i INVENTORY --list --yaml >hosts.yml, and pass --inventory hosts.yml` : "add them"}`,
    );
  }
  const members = membersByRole(reading, new Settings(reading, controllers));
  const names = [...new Set(members.flatMap(([, hosts]) => hosts))];
  const settings = new Settings(reading, names);
  return {
    folder,
    reading,
    settings,
    overrides: new Overrides(path.join(folder, "config"), settings),
    hosts: names.map((name) => ({
      name,
      roles: members.filter(([, hosts]) => hosts.includes(name)).map(([role]) => role),
    })),
  };
}

function membersByRole(reading: Reading, settings: Settings): [Role, string[]][] {
  // Otherwise the group storage only runs Cinder, and Ceph is someone else's.
  const hasOwnCeph = isTrue(settings.peek("enable_ceph"));
  return [
    ["controller", membersOf(reading, "control")],
    ["compute", membersOf(reading, "compute")],
    ["network", membersOf(reading, "network")],
    ["storage", hasOwnCeph ? membersOf(reading, "ceph-osd", "storage") : []],
    ["volume", volumeHosts(reading)],
  ];
}

/** Those that run Cinder's driver for LVM. A single controller needs no role for that. */
function volumeHosts(reading: Reading): string[] {
  const hosts = membersOf(reading, "cinder-volume-lvm", "cinder-volume", "storage").filter(
    (host) => {
      const settings = new Settings(reading, [host]);
      return !hasNoCinder(settings) && settings.isOn("enable_cinder_backend_lvm");
    },
  );
  const controllers = membersOf(reading, "control");
  return controllers.length === 1 && hosts.every((host) => host === controllers[0]) ? [] : hosts;
}

/** A site that only leaves the setting out, but has backends, has meant to have volumes. */
export const hasNoCinder = (settings: Settings): boolean =>
  settings.isSet("enable_cinder") && !settings.isOn("enable_cinder");

/** Of the first of these groups that has any. */
export function membersOf({ groups, hosts }: Reading, ...names: readonly string[]): string[] {
  const members = new Set(names.map((name) => groups.get(name)).find((each) => each?.length));
  return [...hosts.keys()].filter((host) => members.has(host));
}

/** The names of the hosts that have one of these roles. */
export function withRole({ hosts }: Site, ...roles: readonly Role[]): string[] {
  return hosts
    .filter((host) => host.roles.some((role) => roles.includes(role)))
    .map(({ name }) => name);
}

/** A host's entry in the stack file. */
export const entryOf = ({ hosts }: Site, host: string): string =>
  `hosts.${hosts.findIndex(({ name }) => name === host)}`;
