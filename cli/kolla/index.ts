import type { Draft } from "../operations/discover/draft";
import { lookAt, type Machine } from "../operations/discover/machine";
import { propose } from "../operations/discover/propose";
import { describeBlockers } from "./blockers";
import { mistakesOf } from "./check";
import { describeHosts, describeRoles, doubtHosts, sshTargets } from "./hosts";
import {
  confirmInterfaces,
  describeNetworks,
  describePorts,
  hintsOf,
  managementCidr,
} from "./networks";
import { describeNeutron } from "./neutron";
import { account } from "./report";
import { describeServices } from "./services";
import { configFolder, readFiles, type Site, siteOf, withRole } from "./site";
import { describeStorage } from "./storage";
import { describeVips } from "./vips";

export interface KollaSources {
  readonly fromKolla: string;
  readonly inventory?: readonly string[] | undefined;
  /** Whether to log in to the hosts, for what the files don't tell. */
  readonly discover: boolean;
  readonly sshConfig?: string | undefined;
}

/** Describes a site of kolla-ansible. Each value is from the site, or is marked. passwords.yml is never read. */
export async function convert(
  draft: Draft,
  { discover, fromKolla, inventory, sshConfig }: KollaSources,
): Promise<{ machines: readonly Machine[]; account: Record<string, string[]> }> {
  const site = siteOf(await readFiles(fromKolla, inventory), draft);
  const machines = discover ? await lookAt(sshTargets(site), sshConfig) : [];
  return { machines, account: describe(draft, site, machines) };
}

/** Returns the parts of the report. */
export function describe(
  draft: Draft,
  site: Site,
  machines: readonly Machine[],
): Record<string, string[]> {
  if (machines.length > 0) {
    propose(draft, machines, { roles: site.hosts.map(({ roles }) => roles), hints: hintsOf(site) });
    confirmInterfaces(site);
  } else describeFromFiles(draft, site);
  // `--discover` may have guessed it. kolla-ansible has no such setting.
  if (!draft.open.some(([option]) => option === "firewall.operators"))
    draft.askLike(
      "firewall.operators",
      "[10.20.8.0/24]",
      "the networks that you administer the cloud from. Only they will reach SSH",
    );
  describeRoles(site);
  describeVips(site);
  describeNeutron(draft, site);
  describeServices(site, describeStorage(site));
  const blockers = describeBlockers(site);
  doubtHosts(site);
  doubtSettings(site);
  const stack = site.ledger.options();
  return {
    ...account(site, stack, blockers),
    "./cloud config check fails until you:": [
      'close the marks that "Check or fill in" lists. A gap can hide more mistakes',
      ...mistakesOf(String(draft), stack).map((mistake) => `correct ${mistake}`),
      "add what every new cloud needs: its secrets, a certificate, a place for backups and a receiver of alerts",
    ],
  };
}

function describeFromFiles(draft: Draft, site: Site): void {
  draft.set("backend", "inventory");
  if (withRole(site, "controller").length === 1) draft.set("highAvailability", false);
  describeNetworks(site);
  describeHosts(site, managementCidr(site));
  describePorts(site);
}

/** After all else was read. */
function doubtSettings({ folder, ledger, settings }: Site): void {
  const doubt = (names: ReadonlySet<string>, question: string): void => {
    if (names.size > 0)
      ledger.from(...names).doubt("services", `${[...names].join(", ")}: ${question}`);
  };
  doubt(settings.unknown, "can't work out the template, so this file follows none of its values");
  doubt(settings.uneven, "the hosts have different values, and this file follows most hosts");
  if (!configFolder(folder, settings))
    doubt(
      new Set(["node_custom_config"]),
      "found no such folder beside globals.yml. If it has files, link it there, and convert again",
    );
}
