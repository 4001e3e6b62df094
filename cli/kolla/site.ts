import * as path from "node:path";
import type { Role } from "../../components/config";
import type { Draft } from "../operations/discover/draft";
import { type Reading, readSite } from "./ansible";
import { type Cinder, cinderOf } from "./cinder";
import { globalsIn, inventoriesOf, isFolder } from "./files";
import { type Members, membersOf } from "./groups";
import { Ledger } from "./ledger";
import { Overrides } from "./overrides";
import { Settings } from "./settings";
import { isOfPlaybooks } from "./variables";

/** What Ansible has read of a site. */
export interface SiteFiles {
  readonly folder: string;
  readonly inventories: readonly string[];
  readonly reading: Reading;
}

/** A site of kolla-ansible, as its files describe it. */
export interface Site extends SiteFiles {
  readonly settings: Settings;
  readonly overrides: Overrides;
  readonly cinder: Cinder;
  /** Writes the stack file. */
  readonly ledger: Ledger;
  /** Those that have a role in the new cloud, the controllers first. */
  readonly hosts: readonly SiteHost[];
}

export interface SiteHost {
  /** As in the inventory. */
  readonly name: string;
  readonly roles: readonly Role[];
  /** The groups that give it these. */
  readonly from: readonly string[];
}

export async function readFiles(folder: string, named?: readonly string[]): Promise<SiteFiles> {
  const globals = globalsIn(folder);
  const inventories = inventoriesOf(folder, named);
  const reading = await readSite(globals, inventories, isOfPlaybooks);
  if (membersOf(reading, "control").hosts.length === 0) {
    const [file, why] = reading.skipped[0] ?? [];
    throw new Error(
      `--from-kolla: expected hosts in the group control of ${inventories.join(" and ")}, got none. Fix: ${file ? `${file} ${why!}, so save its hosts: ansible-inventory -i INVENTORY --list --yaml >hosts.yml, and pass --inventory hosts.yml` : "add them"}`,
    );
  }
  return { folder, inventories, reading };
}

export function siteOf(files: SiteFiles, draft: Draft): Site {
  const { folder, reading } = files;
  // The roles depend on settings, so a first look is from the controllers alone.
  const first = new Settings(reading, membersOf(reading, "control").hosts);
  const config = configFolder(folder, first) ?? path.join(folder, "config");
  const members = membersByRole(reading, first, new Overrides(config, first));
  const names = [...new Set(members.flatMap(([, { hosts }]) => hosts))];
  const settings = new Settings(reading, names);
  const overrides = new Overrides(config, settings);
  return {
    ...files,
    settings,
    overrides,
    cinder: cinderOf(reading, settings, overrides),
    ledger: new Ledger(draft, settings),
    hosts: names.map((name) => {
      const own = members.filter(([, { hosts }]) => hosts.includes(name));
      return {
        name,
        roles: own.map(([role]) => role),
        from: own.flatMap(([, { from }]) => from),
      };
    }),
  };
}

/** Undefined if the site names one that isn't beside its globals.yml. */
export function configFolder(folder: string, settings: Settings): string | undefined {
  if (!settings.isSet("node_custom_config")) return path.join(folder, "config");
  // The folder may be a copy, so only the end of the path counts.
  const [value] = settings.peek("node_custom_config");
  const own = path.join(folder, typeof value === "string" ? path.basename(value) : "");
  return typeof value === "string" && isFolder(own) ? own : undefined;
}

function membersByRole(
  reading: Reading,
  settings: Settings,
  overrides: Overrides,
): [Role, Members][] {
  const controllers = membersOf(reading, "control");
  const isOvn = settings.text("neutron_plugin_agent") === "ovn";
  const withLvm = cinderOf(reading, settings, overrides).lvmHosts;
  // A single controller needs no role for LVM.
  const needsNoRole =
    controllers.hosts.length === 1 && withLvm.hosts.every((host) => host === controllers.hosts[0]);
  return [
    ["controller", controllers],
    ["compute", membersOf(reading, "compute")],
    [
      "network",
      membersOf(reading, isOvn ? "ovn-controller-network" : "neutron-l3-agent", "network"),
    ],
    // Otherwise the group storage only runs Cinder, and Ceph is someone else's.
    [
      "storage",
      settings.isOn("enable_ceph") ? membersOf(reading, "ceph-osd", "storage") : membersOf(reading),
    ],
    ["volume", needsNoRole ? membersOf(reading) : withLvm],
  ];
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
