import type { Tempest } from "../../core/tempest";
import { floatingNetwork } from "../../config/providers";
import { extensionsOf } from "./extensions";

export const tempest: Tempest = {
  common: {
    network: {
      build_interval: 2,
      build_timeout: 600,
    },
    "network-feature-enabled": {
      ipv6_subnet_attributes: true,
      port_security: true,
    },
  },
  async ofCloud({ cloud, idOf }) {
    const name = floatingNetwork(cloud);
    const external =
      name && (await idOf("network", "/v2.0/networks?router:external=true", "networks", name));

    return {
      network: { floating_network_name: name ?? "", public_network_id: external ?? "" },
      "network-feature-enabled": {
        api_extensions: extensionsOf(cloud).join(),
        floating_ips: name !== undefined,
      },
    };
  },
};
