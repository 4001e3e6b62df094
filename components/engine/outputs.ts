import * as pulumi from "@pulumi/pulumi";
import { servicesIn } from "../core/catalogue";
import type { Context } from "../core/context";
import type { CloudOutputs } from "../core/outputs";
import { keystoneUrl } from "../openstack/oslo";
import { endpointUrl } from "../openstack/registration";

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
