import * as pulumi from "@pulumi/pulumi";
import type { Context } from "./deploy";
import { keystoneUrl } from "../openstack/oslo";
import { endpointUrl } from "../openstack/registration";
import { servicesIn } from "../services";
import type { Cloud, HostConfig } from "../config";

/** What a deployed cloud tells its operator. */
export interface CloudOutputs {
  /** Keystone's public address. */
  readonly authUrl: string;
  /** Public addresses of the APIs, by service. */
  readonly endpoints: Readonly<Record<string, string>>;
  /** By name. `address` is on the management network. */
  readonly hosts: Readonly<
    Record<string, Pick<HostConfig, "failureDomain" | "roles"> & { readonly address: string }>
  >;
  readonly region: string;
  /** Certificate of the public APIs' CA, for clients that do not trust it yet. */
  readonly authority?: string;
  readonly vips: Cloud["vips"];
  /** With libvirt: the public key that hypervisors have to accept for fencing. */
  readonly fenceKey?: pulumi.Output<string>;
  /** Secret. */
  readonly adminPassword: pulumi.Output<string>;
  /** Secret: it logs in to every host. */
  readonly sshPrivateKey: pulumi.Output<string>;
  /** Public keys, by host. */
  readonly sshHostKeys: pulumi.Output<Readonly<Record<string, string>>>;
}

/** The same as plain values, secrets in clear text. */
export type Outputs = {
  readonly [K in keyof CloudOutputs]: CloudOutputs[K] extends pulumi.Output<infer T> | undefined
    ? T
    : CloudOutputs[K];
};

/**
 * The cloud's outputs: few, and enough for `./cloud credentials` to write clouds.yaml, openrc, the SSH configuration and
 * the topology on any machine that may read the stack.
 */
export function outputs(context: Pick<Context, "cloud" | "secrets">): CloudOutputs {
  const { cloud, secrets } = context;
  return {
    authUrl: keystoneUrl(cloud, "public"),
    endpoints: Object.fromEntries(
      servicesIn(cloud)
        .flatMap(({ frontends = [] }) => frontends)
        .filter(({ endpoint }) => endpoint)
        .map((frontend) => [frontend.name, endpointUrl(cloud, frontend, "public")]),
    ),
    hosts: Object.fromEntries(
      cloud.hosts.map((host) => [
        host.name,
        {
          address: host.addresses.management,
          failureDomain: host.failureDomain,
          roles: host.roles,
        },
      ]),
    ),
    region: cloud.region,
    // Of no step: clients need it.
    ...(cloud.tls?.authority === undefined ? {} : { authority: cloud.tls.authority }),
    vips: cloud.vips,
    ...(cloud.backend === "libvirt"
      ? { fenceKey: pulumi.unsecret(secrets.publicKey("libvirt-fence")) }
      : {}),
    adminPassword: secrets.value("keystone-admin"),
    sshPrivateKey: secrets.value("ssh-deployer"),
    sshHostKeys: pulumi.unsecret(
      pulumi.all(
        Object.fromEntries(
          cloud.hosts.map((host) => [host.name, secrets.publicKey(`ssh-host-${host.name}`)]),
        ),
      ),
    ),
  };
}
