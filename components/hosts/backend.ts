import type * as pulumi from "@pulumi/pulumi";
import type { Cloud } from "../config";
import type { Secrets } from "../secrets";
import type { Host } from "./host";
import { Inventory } from "./inventory";
import { Lab } from "./lab";
import { Libvirt } from "./libvirt";
import { isOnlyController } from "../config/availability";

/** The hosts of a cloud, from its backend. No other code depends on which one it is. */
export function hosts(
  cloud: Cloud,
  secrets: Secrets,
  options: pulumi.ComponentResourceOptions,
): readonly Host[] {
  // The only controller would have to fence itself.
  return ofBackend(cloud, secrets, options).map(({ fencing, ...host }) =>
    fencing && !isOnlyController(cloud, host) ? { ...host, fencing } : host,
  );
}

function ofBackend(
  cloud: Cloud,
  secrets: Secrets,
  options: pulumi.ComponentResourceOptions,
): readonly Host[] {
  switch (cloud.backend) {
    case "lab":
      return new Lab("lab", { cloud, secrets }, options).hosts;
    case "inventory":
      return new Inventory("inventory", { cloud, secrets }, options).hosts;
    case "libvirt":
      return new Libvirt("libvirt", { cloud, secrets }, options).hosts;
  }
}
