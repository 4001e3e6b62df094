import { z } from "zod";
import { address, integer } from "../../config/primitives";
import { account, type ServiceOptions } from "../../config/service-options";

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
    ovnElectionMs: integer(1000, 60000, 10000).describe(
      "Milliseconds without their leader until OVN's databases elect another. Neutron and ovn-controller wait four times as long for a silent database, and at least 10 s. Default 10000 (OVN's own: 1000): a big database is busy for seconds.",
    ),
  })
  .describe("Networking of servers (VMs).");

export const options = {
  blocks: { neutron: neutron.prefault({}) },
  secrets: account("neutron", "Neutron"),
  connections: ({ api, daemon }) => api + 2 * daemon,
} satisfies ServiceOptions;
