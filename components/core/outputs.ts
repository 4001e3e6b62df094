import * as pulumi from "@pulumi/pulumi";
import type { Context } from "./deploy";
import { keystoneUrl } from "../openstack/oslo";
import { endpointUrl } from "../openstack/registration";
import { servicesIn } from "../services";

/**
 * The stack's outputs: few, and enough for `./cloud credentials` to write clouds.yaml, openrc, the SSH configuration and
 * the topology on any machine that may read the stack.
 */
export function outputs(context: Context): Record<string, unknown> {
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
          // For the policies: nothing else in the plan says it.
          failureDomain: host.failureDomain,
          roles: host.roles,
        },
      ]),
    ),
    region: cloud.region,
    // Of no step: clients need it.
    ...(cloud.tls?.authority === undefined ? {} : { authority: cloud.tls.authority }),
    vips: cloud.vips,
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
