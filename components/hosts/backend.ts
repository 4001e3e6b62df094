import type * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import type { Secrets } from "../secrets";
import type { BackendArgs, Host } from "../core/host";
import { Inventory } from "./inventory";
import { Lab } from "./lab";
import { Libvirt } from "./libvirt";
import { builtRoles } from "../config/retired";
import { isOnlyController } from "../config/availability";

/** The hosts of a cloud, from its backend. No other code depends on which one it is. */
export function hosts(
  cloud: Cloud,
  secrets: Secrets,
  options: pulumi.ComponentResourceOptions,
  known: BackendArgs["known"] = [],
): readonly Host[] {
  const backend = backendOf({ cloud: asBuilt(cloud), secrets, known }, options);
  return backend.hosts.map(({ fencing, ...machine }, i) => {
    const host = { ...machine, backend, roles: cloud.hosts[i]!.roles };
    // The only controller would have to fence itself.
    return fencing && !isOnlyController(cloud, host) ? { ...host, fencing } : host;
  });
}

/** A machine keeps its image, size and disks when it gives up a role. */
function asBuilt(cloud: Cloud): Cloud {
  if (!cloud.hosts.some(({ retired }) => retired)) return cloud;
  return { ...cloud, hosts: cloud.hosts.map((host) => ({ ...host, roles: builtRoles(host) })) };
}

function backendOf(
  args: BackendArgs,
  options: pulumi.ComponentResourceOptions,
): Inventory | Lab | Libvirt {
  switch (args.cloud.backend) {
    case "lab":
      return new Lab("lab", args, options);
    case "inventory":
      return new Inventory("inventory", args, options);
    case "libvirt":
      return new Libvirt("libvirt", args, options);
  }
}
