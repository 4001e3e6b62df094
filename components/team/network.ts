import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import { inDatabases } from "../openstack/databases";
import type { Scope } from "./scope";

export interface TeamNetwork {
  readonly id: string;
  readonly subnetId: string;
  readonly routerId: string;
}

/** A network, a subnet and a router, which all have the project's name. */
export function network(
  { options, projectId, roster, team }: Scope,
  cidr: string,
  externalNetworkId: pulumi.Output<string>,
): pulumi.Output<TeamNetwork> {
  const owned = { name: team.project, tenantId: projectId };
  const { id } = new openstack.networking.Network(
    team.name,
    { ...owned, adminStateUp: true },
    options,
  );
  const name = inDatabases(roster.context.cloud, team.name);
  const subnet = new openstack.networking.Subnet(
    name,
    { ...owned, cidr, ipVersion: 4, networkId: id },
    // A new range may overlap the former.
    { ...options, deleteBeforeReplace: true },
  );
  const router = new openstack.networking.Router(
    team.name,
    { ...owned, adminStateUp: true, externalNetworkId },
    options,
  );
  const link = new openstack.networking.RouterInterface(
    name,
    { routerId: router.id, subnetId: subnet.id },
    options,
  );
  // Through the interface, so that a floating IP of the site's program waits for it.
  return link.id.apply(() => pulumi.output({ id, subnetId: subnet.id, routerId: router.id }));
}
