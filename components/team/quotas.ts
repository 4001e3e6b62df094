import * as openstack from "@pulumi/openstack";
import { volumeTypes } from "../config/backends";
import { UNLIMITED } from "./arguments";
import type { Scope } from "./scope";

/** As in the project demo. */
const RULES_PER_GROUP = 10;

/** Those of Nova, Neutron and Cinder. */
export function quotas({ options, projectId, roster, team }: Scope): void {
  const { cores, floatingips, gigabytes, instances, networks, ports, ramMiB } = team.quotas;
  const { routers, securityGroups, snapshots, volumes } = team.quotas;
  new openstack.compute.QuotaSetV2(
    team.name,
    { projectId, cores, instances, ram: ramMiB },
    options,
  );
  new openstack.networking.QuotaV2(
    team.name,
    {
      projectId,
      floatingip: floatingips,
      network: networks,
      port: ports,
      router: routers,
      securityGroup: securityGroups,
      // The provider sets it to 0 if it is left out.
      securityGroupRule:
        securityGroups === UNLIMITED
          ? UNLIMITED
          : Math.min(securityGroups * RULES_PER_GROUP, 2 ** 31 - 1),
      subnet: networks,
    },
    options,
  );
  if (volumeTypes(roster.context.cloud).length === 0) return;
  new openstack.blockstorage.QuoteSetV3(
    team.name,
    // The provider sets to 0 what is left out.
    {
      projectId,
      backupGigabytes: UNLIMITED,
      backups: UNLIMITED,
      gigabytes,
      groups: 10,
      perVolumeGigabytes: UNLIMITED,
      snapshots,
      volumes,
    },
    options,
  );
}
