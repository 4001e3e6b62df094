import { z } from "zod";
import { haproxyDuration, integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const haproxy = z
  .strictObject({
    interMs: integer(100, 60000, 2000).describe(
      "Milliseconds between two health checks of the database. Other services are checked every 2 s, times timeFactor. Default 2000 (HAProxy's own).",
    ),
    fall: integer(1, 10, 3).describe(
      "Failed checks in a row after which HAProxy stops using a backend. Default 3 (HAProxy's own).",
    ),
    rise: integer(1, 10, 2).describe(
      "Good checks in a row after which HAProxy uses an API again. Default 2.",
    ),
    serverTimeout: haproxyDuration
      .describe(
        "HAProxy closes a connection that is idle this long. For an API's answer, it waits timeFactor times as long. Default 5m: attaching a volume can take minutes.",
      )
      .default("5m"),
    maxconn: integer(100, 1000000, 10000).describe(
      "Connections at once, on each controller. Default 10000. Each public port can use a twentieth of them.",
    ),
  })
  .describe("The load balancer in front of every service.");

export const options = {
  blocks: { haproxy: haproxy.prefault({}) },
  secrets: {
    "acme-account": { kind: "thumbprint", meaning: "key of the account at the CA of tls.acme" },
    "acme-dns": {
      kind: "password",
      meaning: "a variable of the DNS provider of tls.acme",
      per: "name",
      given: "alone",
    },
    "acme-key": {
      kind: "tls",
      formOf: "acme-account",
      meaning: "acme-account as controllers use it to renew the certificate",
    },
    "tls-public": {
      kind: "tls",
      meaning: "key of the public VIP's certificate (tls.certificate)",
    },
  },
} satisfies ServiceOptions;
