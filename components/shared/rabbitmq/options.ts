import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const rabbitmq = z
  .strictObject({
    memoryHighWatermarkMiB: integer(128, 1048576, 1024).describe(
      "MiB of memory at which a broker stops taking messages. Default 1024.",
    ),
    netTickSeconds: integer(5, 300, 15).describe(
      "Seconds of silence after which a broker counts another as gone. Default 15 (RabbitMQ's own: 60).",
    ),
    schedulers: integer(1, 64)
      .describe(
        "Erlang scheduler threads of a broker. Default: one for each CPU; fewer where hosts share CPUs.",
      )
      .optional(),
  })
  .describe("The message bus.");

export const options = {
  blocks: { rabbitmq: rabbitmq.prefault({}) },
  secrets: {
    "rabbitmq-cookie": {
      kind: "password",
      meaning: "Erlang cookie that lets the brokers form one cluster",
      // Nodes with different ones are no cluster.
      fixed: true,
    },
    "rabbitmq-openstack": {
      kind: "password",
      meaning: "the OpenStack services' account on the message bus",
    },
  },
} satisfies ServiceOptions;
