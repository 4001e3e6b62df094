import * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import { isOnlyController } from "../config/availability";
import { asRebuilt } from "../core/host";

/**
 * The only controller loses the databases with its system disk. Pulumi then has to create their content again, and must not ask the APIs to
 * delete the former: the provider fails for some things that are gone.
 */

/** As if it had not been reinstalled for its restores, which bring the content back. */
function onlyController(cloud: Cloud): { rebuild: number } | undefined {
  const host = cloud.hosts.find((each) => isOnlyController(cloud, each));
  return host && { rebuild: host.rebuild - (host.restores ?? 0) };
}

/** A resource's name that changes with the databases. Pulumi ignores `deletedWith` for what it deletes before a replacement. */
export function inDatabases(cloud: Cloud, name: string): string {
  const rebuild = onlyController(cloud)?.rebuild ?? 1;
  return rebuild === 1 ? name : `${name}-${rebuild}`;
}

/** Options of what an API creates; none with several controllers. */
export function withDatabases(
  cloud: Cloud,
  name: string,
  parent: pulumi.Resource,
): pulumi.CustomResourceOptions {
  const host = onlyController(cloud);
  if (!host) return {};
  const type = "openstack-ha:openstack:Databases";
  const databases = new pulumi.ComponentResource(
    type,
    inDatabases(cloud, `${name}-databases`),
    {},
    { parent },
  );
  return { ...asRebuilt(host), deletedWith: databases };
}
