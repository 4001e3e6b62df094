import * as command from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import type { Cloud, HostConfig, NetworkName } from "../config";
import { type BackendArgs, connectionDefaults, type Host } from "../core/host";
import { byNetwork } from "../config/layout";

/** What the backends share that create hosts: lab and libvirt. */

/** Debian 13. */
export const SUITE = "trixie";

/** Interfaces in their order; scripts/lab/lib.sh has the same names. */
export const NICS: Readonly<Record<NetworkName, string>> = {
  management: "mgmt0",
  tunnel: "tun0",
  storage: "sto0",
  external: "ext0",
  api: "api0",
  replication: "rep0",
  migration: "mig0",
};

export function createdNics({ layout }: Cloud): Host["nics"] {
  return byNetwork((purpose) => NICS[layout[purpose]]);
}

/** To a host that was created with keys of this stack. */
export function connection(
  { cloud, secrets }: BackendArgs,
  { name, ssh }: HostConfig,
): command.types.input.remote.ConnectionArgs {
  return {
    ...connectionDefaults(cloud),
    host: ssh.address,
    user: ssh.user,
    privateKey: secrets.value("ssh-deployer"),
    hostKey: pulumi.unsecret(secrets.publicKey(`ssh-host-${name}`)),
  };
}

/** A command on the machine that runs Pulumi. */
export function localCommand(
  parent: pulumi.Resource,
  name: string,
  { dependsOn = [], ...args }: command.local.CommandArgs & { dependsOn?: pulumi.Resource[] },
  options: pulumi.CustomResourceOptions = {},
): command.local.Command {
  return new command.local.Command(
    name,
    { ...args, addPreviousOutputInEnv: false },
    {
      parent,
      dependsOn,
      // Building an image downloads and installs some hundred packages.
      customTimeouts: { create: "40m", update: "40m", delete: "10m" },
      ...options,
    },
  );
}
