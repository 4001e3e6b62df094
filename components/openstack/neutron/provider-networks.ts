import * as openstack from "@pulumi/openstack";
import * as pulumi from "@pulumi/pulumi";
import type { ProviderNetwork } from "../../config/providers";
import { isVersion6 } from "../../config/spans";
import type { Context } from "../../core/context";
import { apiOptions } from "../registration";

/** The options `providerNetworks` and `neutron.ipv6Pool` in Neutron. */
export class ProviderNetworks extends pulumi.ComponentResource {
  /** By name, known when the network has its subnets. */
  readonly ids: Readonly<Record<string, pulumi.Output<string>>>;

  /** @param neutron Steps after which it works. */
  constructor(context: Context, neutron: readonly pulumi.Resource[]) {
    super("openstack-ha:openstack:ProviderNetworks", "providers", {}, context.inCloud);
    const {
      neutron: { ipv6Pool },
      providerNetworks,
    } = context.cloud;
    // A VLAN or range is free only when its last user is gone.
    const options = {
      ...apiOptions(this, context, "providers", neutron),
      deleteBeforeReplace: true,
    };
    this.ids = Object.fromEntries(
      providerNetworks.map((each) => [each.name, network(each, options)]),
    );
    if (ipv6Pool)
      new openstack.networking.SubnetPool(
        "providers-pool-ipv6",
        {
          name: "ipv6",
          prefixes: [ipv6Pool],
          defaultPrefixlen: 64,
          minPrefixlen: 64,
          maxPrefixlen: 64,
          isDefault: true,
          shared: true,
        },
        options,
      );
    this.registerOutputs({});
  }
}

function network(
  { external, name, physicalNetwork, shared, subnets, vlan }: ProviderNetwork,
  options: pulumi.CustomResourceOptions,
): pulumi.Output<string> {
  const segment = vlan ? { networkType: "vlan", segmentationId: vlan } : { networkType: "flat" };
  const { id } = new openstack.networking.Network(
    `providers-network-${name}`,
    { name, adminStateUp: true, external, shared, segments: [{ ...segment, physicalNetwork }] },
    options,
  );
  const enableDhcp = shared || !external;
  const made = subnets.map(
    ({ cidr, gateway, ipv6Mode, nameservers, pool }) =>
      new openstack.networking.Subnet(
        // Two colons separate the parts of a URN.
        `providers-subnet-${name}-${cidr.replace(/[:/]/g, "_")}`,
        {
          name: `${name} ${cidr}`,
          networkId: id,
          cidr,
          enableDhcp,
          dnsNameservers: [...nameservers],
          ipVersion: isVersion6(cidr) ? 6 : 4,
          ...(isVersion6(cidr) && enableDhcp && { ipv6AddressMode: ipv6Mode }),
          ...(pool && { allocationPools: [pool] }),
          ...(gateway ? { gatewayIp: gateway } : { noGateway: true }),
        },
        options,
      ),
  );
  return pulumi.all(made.map(({ networkId }) => networkId)).apply(([first]) => first!);
}
