import { z } from "zod";
import { dnsName, flag, integer, pemFile } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const logs = z
  .strictObject({
    server: dnsName.meta({
      description: "Name or address of a server that takes syslog over TCP.",
      examples: ["logs.example.org"],
    }),
    port: integer(1, 65535).describe("Default 6514, or 514 without TLS.").optional(),
    tls: flag(true).describe(
      "Whether the hosts use TLS, and verify the server's name. Default true.",
    ),
    authority: pemFile(
      "PEM file with the server's CA. Default: the CAs that the hosts trust.",
    ).optional(),
    queueMiB: integer(16, 102400, 1024).describe(
      "What a host keeps on its disk while the server is away. Default 1024.",
    ),
  })
  .describe("Where all hosts send their logs. Default: nowhere.");

export const options = { blocks: { logs: logs.optional() } } satisfies ServiceOptions;
