import { z } from "zod";
import {
  addressRange,
  flag,
  integer,
  oneLine,
  plainName,
  text,
  urlWith,
} from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const mailbox = text(
  /^[\w.+'-]+@[\w.-]+$/,
  "is not an email address",
  "write one such as ops@example.org",
);

const receiver = z.strictObject({
  name: plainName(40).meta({
    description: "Its secret, if it needs one, is alert-NAME.",
    examples: ["on-call"],
  }),
  type: z
    .enum(["email", "heartbeat", "pagerduty", "slack", "webhook"])
    .describe(
      "`heartbeat` gets a request every few minutes, for a service that notices when these end.",
    ),
  severity: z
    .enum(["warning", "critical"])
    .describe("The least that it gets. Default warning.")
    .default("warning"),
  url: urlWith(
    "https?",
    "is not a URL without a password",
    "write one with http or https, or leave it out and set the receiver's secret",
  )
    .describe(
      "For webhook and heartbeat. Default: the receiver's secret. For pagerduty: its Events API, such as that of the EU. Default: that of the US.",
    )
    .optional(),
  to: z.array(mailbox).min(1).describe("For email: the recipients.").optional(),
  from: mailbox.describe("For email: the sender.").optional(),
  server: text(
    /^[\w.-]+:\d{1,5}$/,
    "is not a mail server",
    "write its name and port, such as mail.example.org:587",
    (name) => name.toLowerCase().replace(/^[\w.-]+$/, "$&:587"),
  )
    .describe("For email: HOST:PORT. Default port 587.")
    .optional(),
  user: oneLine
    .describe("For email: the account, whose password is the receiver's secret. Default none.")
    .optional(),
  hello: text(/^[\w.-]+$/, "is not a host name", "write one such as cloud.example.org")
    .describe(
      "For email: the name with which controllers greet the server. Default: the sender's domain.",
    )
    .optional(),
  tls: flag(true).describe(
    "For email: whether the server has to offer STARTTLS. Port 465 always has TLS. Default true.",
  ),
});

const monitoring = z
  .strictObject({
    enabled: flag(false).describe(
      "Whether the hosts have metrics. Default false, and true outside a lab with `safeDefaults`.",
    ),
    prometheus: flag(true).describe(
      "Whether the controllers run Prometheus, Alertmanager and the overview. Default true.",
    ),
    scrapers: z
      .array(addressRange)
      .describe("Addresses of your own Prometheus, for the firewall. Default none.")
      .default([]),
    keepDays: integer(1, 3650, 30).describe("Days for which Prometheus keeps metrics. Default 30."),
    keepGiB: integer(1, 10240, 10).describe(
      "The most that they take on each controller. Default 10.",
    ),
    receivers: z.array(receiver).describe("Who gets the alerts, or the word `none`.").default([]),
  })
  .describe("Metrics and alerts.");

export const options = {
  blocks: { monitoring: monitoring.prefault({}) },
  secrets: {
    alert: {
      kind: "password",
      meaning: "URL, key or password of a receiver of alerts",
      per: "name",
      given: "alone",
    },
    monitoring: { kind: "password", meaning: "the user admin of the overview" },
  },
} satisfies ServiceOptions;
