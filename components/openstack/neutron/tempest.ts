import type { Tempest } from "../../core/tempest";

export const tempest: Tempest = {
  common: {
    network: {
      build_interval: 2,
      build_timeout: 600,
      floating_network_name: "external",
    },
    "network-feature-enabled": {
      ipv6_subnet_attributes: true,
      port_security: true,
    },
  },
  async ofCloud({ idOf, list }) {
    const external = await idOf(
      "network",
      "/v2.0/networks?router:external=true",
      "networks",
      "external",
    );
    const extensions = await list<{ alias: string }>("network", "/v2.0/extensions", "extensions");
    return {
      network: { public_network_id: external },
      "network-feature-enabled": { api_extensions: extensions.map(({ alias }) => alias).join() },
    };
  },
};
