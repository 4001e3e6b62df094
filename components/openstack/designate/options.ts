import { z } from "zod";
import { dnsName } from "../../config/primitives";
import { accountWithBus, type ServiceOptions } from "../../config/service-options";

const designate = z
  .strictObject({
    nameserver: dnsName
      .meta({
        description:
          "A name of the public VIP, for the NS record of each zone. Default: ns.cloud.invalid, which is only good for trying.",
        examples: ["ns.cloud.example.org"],
      })
      .default("ns.cloud.invalid"),
  })
  .describe("DNS zones, if `services` has designate.");

export const options = {
  optional: "DNS zones",
  blocks: { designate: designate.prefault({}) },
  secrets: accountWithBus("designate", "Designate"),
  connections: ({ daemon }) => 4 * daemon,
} satisfies ServiceOptions;
