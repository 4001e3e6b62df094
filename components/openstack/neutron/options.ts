import { z } from "zod";
import {
  address,
  addressRange,
  anyAddress,
  dnsName,
  flag,
  integer,
  interfaceName,
  label,
  plainName,
  text,
} from "../../config/primitives";
import { accountWithBus, type ServiceOptions } from "../../config/service-options";

const neutron = z
  .strictObject({
    datapath: z
      .enum(["kernel", "userspace"])
      .describe("`userspace` if the kernel has no openvswitch module. Default kernel.")
      .default("kernel"),
    nameservers: z
      .array(address)
      .meta({
        description:
          "Name servers that servers (VMs) get by DHCP, reachable from the external network. Default none: servers get those of the controllers, which they often can't reach.",
        examples: [["203.0.113.2"]],
      })
      .default([]),
    domain: dnsName
      .meta({
        description:
          "Domain in which the servers of a network find each other by name. Default novalocal (Nova's own).",
        examples: ["cloud.example.org"],
      })
      .default("novalocal"),
    distributedFloatingIps: flag(false).describe(
      "Whether a floating IP's traffic leaves at the server's own host, instead of at a network host. Default false.",
    ),
    ipv6Pool: addressRange
      .meta({
        description: "IPv6 prefix from which projects get their /64 subnets. Default none.",
        examples: ["2001:db8:100::/48"],
      })
      .optional(),
    ovnElectionMs: integer(1000, 60000, 10000).describe(
      "Milliseconds without their leader until OVN's databases elect another. Neutron and ovn-controller wait four times as long for a silent database, and at least 10 s. Default 10000 (OVN's own: 1000): a big database is busy for seconds.",
    ),
  })
  .describe("Networking of servers (VMs).");

const physicalNetwork = z.strictObject({
  name: plainName(11).meta({
    description: "Its name in Neutron. `external` is that of networks.external.",
    examples: ["trunk"],
  }),
  interface: interfaceName
    .describe("A port or bond without an address, or a Linux bridge. For backend inventory.")
    .optional(),
  mtu: integer(1280, 9216, 1500).describe("MTU in bytes. Default 1500."),
  onCompute: flag(true).describe(
    "Whether compute hosts have it too, besides network hosts. Default true.",
  ),
  tenantVlans: text(
    /^[1-9]\d{0,3}-[1-9]\d{0,3}(?:,[1-9]\d{0,3}-[1-9]\d{0,3})*$/,
    "is not a range of VLANs",
    "write the first and the last, such as 200-299, and commas between several ranges",
    (range) => range.replace(/\s*[-:–]\s*/g, "-").replace(/\s*,\s*/g, ","),
  )
    .meta({
      description:
        "VLANs for the networks that projects create: one range, or several with commas. Default none: they use tunnels.",
      examples: ["200-299", "200-209,300-309"],
    })
    .optional(),
});

const subnet = z.strictObject({
  cidr: addressRange.describe("IPv4 or IPv6."),
  gateway: anyAddress.describe("Its router. Default none.").optional(),
  pool: z
    .strictObject({
      start: anyAddress.describe("First address."),
      end: anyAddress.describe("Last address."),
    })
    .describe("Addresses that Neutron gives out. Default: all but the gateway.")
    .optional(),
  nameservers: z
    .array(anyAddress)
    .describe("Without any, those of neutron.nameservers.")
    .default([]),
  ipv6Mode: z
    .enum(["slaac", "dhcpv6-stateless", "dhcpv6-stateful"])
    .describe("How servers get their IPv6 addresses, as your router advertises it. Default slaac.")
    .default("slaac"),
});

const providerNetwork = z.strictObject({
  name: label("network name")
    .max(64)
    .meta({ description: "Its name in Neutron.", examples: ["campus"] }),
  physicalNetwork: plainName(11).meta({
    description: "The one that carries it.",
    examples: ["trunk"],
  }),
  vlan: integer(1, 4094).describe("Its VLAN. Default none: a flat network.").optional(),
  external: flag(false).describe(
    "Whether all projects can have routers and floating IPs on it. Default false.",
  ),
  shared: flag(false).describe("Whether all projects can have servers on it. Default false."),
  subnets: z
    .array(subnet)
    .min(1)
    .meta({
      description: "Its addresses.",
      examples: [[{ cidr: "203.0.113.0/24", gateway: "203.0.113.1" }]],
    }),
});

export const options = {
  blocks: {
    neutron: neutron.prefault({}),
    physicalNetworks: z
      .array(physicalNetwork)
      .max(9)
      .describe(
        "Ports of the hosts that carry provider networks. That of networks.external needs no entry.",
      )
      .default([]),
    providerNetworks: z
      .array(providerNetwork)
      .describe(
        "Networks of your site that servers (VMs) or their routers connect to. Default none.",
      )
      .default([]),
  },
  secrets: accountWithBus("neutron", "Neutron"),
  connections: ({ api, daemon }) => api + 2 * daemon,
} satisfies ServiceOptions;
