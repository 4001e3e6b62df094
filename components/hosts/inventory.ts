import * as pulumi from "@pulumi/pulumi";
import type { HostConfig } from "../config";
import { bmcFencing } from "./fencing";
import { type BackendArgs, connectionDefaults, type Host } from "../core/host";
import { byNetwork } from "../config/layout";

/**
 * Bare metal and other existing servers. This creates nothing: it uses the addresses, disks and network interfaces that the
 * configuration names.
 */
export class Inventory extends pulumi.ComponentResource {
  readonly hosts: readonly Host[];

  constructor(name: string, args: BackendArgs, opts?: pulumi.ComponentResourceOptions) {
    super("openstack-ha:hosts:Inventory", name, {}, opts);

    this.hosts = args.cloud.hosts.map((host) => ({
      ...host,
      nics: byNetwork((purpose) => host.ports[args.cloud.layout[purpose]]?.name ?? ""),
      confinesGuests: args.cloud.inventory.confinesGuests,
      up: [],
      // `destroy` leaves the servers and everything on them as they are.
      machine: this,
      connection: connection(args, host),
      ...(host.bmc ? { fencing: bmcFencing(args.cloud, host.name, host.bmc) } : {}),
    }));
    this.registerOutputs({});
  }
}

function connection(
  { cloud, secrets }: BackendArgs,
  { name, ssh }: HostConfig,
): Host["connection"] {
  const privateKey = secrets.value("ssh-deployer");
  const { bastion } = cloud.inventory;
  return {
    ...connectionDefaults(cloud),
    ...reached(ssh),
    // `host install` has given it this one.
    ...(ssh.hostKey === undefined && {
      hostKey: pulumi.unsecret(secrets.publicKey(`ssh-host-${name}`)),
    }),
    privateKey,
    ...(bastion
      ? { proxy: { ...connectionDefaults(cloud), ...reached(bastion), privateKey } }
      : {}),
  };
}

function reached({ address, port, user, hostKey }: HostConfig["ssh"]): {
  host: string;
  port: number;
  user: string;
  hostKey?: string;
} {
  return { host: address, port, user, ...(hostKey === undefined ? {} : { hostKey }) };
}
