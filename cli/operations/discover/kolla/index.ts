import type { Draft } from "../draft";
import { lookAt, type Machine } from "../machine";
import { propose } from "../propose";
import { describeHosts, doubtHosts, sshTargets } from "./hosts";
import { describeNetworks, describePorts, describeVips, hintsOf, managementCidr } from "./networks";
import { describeNeutron } from "./neutron";
import { account } from "./report";
import { describeServices, doubtSettings } from "./services";
import { openSite, type Site, withRole } from "./site";
import { describeStorage } from "./storage";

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
  const site = await openSite(fromKolla, inventory);
  const machines = discover ? await lookAt(sshTargets(site), sshConfig) : [];
  if (discover)
    propose(draft, machines, { roles: site.hosts.map(({ roles }) => roles), hints: hintsOf(site) });
  else describeFromFiles(draft, site);
  describeVips(draft, site);
  describeNeutron(draft, site);
  describeStorage(draft, site);
  describeServices(draft, site);
  doubtHosts(draft, site);
  doubtSettings(draft, site);
  return { machines, account: account(site) };
}

function describeFromFiles(draft: Draft, site: Site): void {
  draft.set("backend", "inventory");
  if (withRole(site, "controller").length === 1) draft.set("highAvailability", false);
  describeNetworks(draft, site);
  describeHosts(draft, site, managementCidr(site));
  describePorts(draft, site);
}
