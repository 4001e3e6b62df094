import { z } from "zod";
import { integer, pemFile, text, urlWith } from "./primitives";

/** The options `security` and `tls.acme`. */

/** In the order in which a running cloud passes them. */
export const TLS_STAGES = ["off", "offered", "used", "required"] as const;

export const month = text(
  /^20\d\d-(?:0[1-9]|1[0-2])$/,
  "is not a month",
  "write one such as 2028-12, or run ./cloud certificate renew",
);

/** That of the stack's CAs. An earlier end would protect little: a host also knows passwords, which never expire. */
export const LAST_MONTH = "2099-12";

export const security = z
  .strictObject({
    tls: z
      .enum(TLS_STAGES)
      .describe(
        "TLS between the hosts, and with it least privilege and limits for tenants. A running cloud takes one step for each `up`. If it is left out, a new cloud gets `required` and keeps it. Default required.",
      )
      .default("required"),
    certificatesUntil: month
      .describe(
        `The last month of the hosts' certificates. Default ${LAST_MONTH}: they last as long as their CA, and a new seed replaces them.`,
      )
      .default(LAST_MONTH),
    authority: pemFile(
      "PEM file in which your CA has signed that of the stack, for clients of the internal APIs. Default none.",
    ).optional(),
    lockoutFailures: integer(3, 1000, 10).describe(
      "Wrong passwords in a row that lock a user out. Default 10.",
    ),
    lockoutMinutes: integer(1, 10080, 15).describe("For how long. Default 15."),
    failuresPerMinute: integer(1, 100000, 30).describe(
      "Failed logins from one address at the public VIP, after which only logins that worked before get through. One user gets a third of them. Default 30.",
    ),
    scratchPercent: integer(1, 90, 25).describe(
      "Percent of a system disk for each folder that users' requests fill, such as with converted images. Default 25.",
    ),
    connectionsPerPort: integer(1000, 10_000_000, 100_000).describe(
      "Connections that one server's port, or one router, can have at once. A host has room for 20 times as many. Default 100000.",
    ),
    generation: integer(1, 1000, 1).describe(
      "Number of the seed. `./cloud secret rotate --all` raises it. Default 1.",
    ),
    rotation: z
      .enum(["offered", "used"])
      .describe("How far `./cloud secret rotate --all` has come with `nextSeed`. Default none.")
      .optional(),
  })
  .describe("Protection inside the cloud.");

export const acme = z
  .strictObject({
    email: text(
      /^[\w.+-]+@[\w.-]+$/,
      "is not an email address",
      "write one such as ops@example.org",
    ).meta({
      description: "Your account at the CA. With it you accept the CA's terms.",
      examples: ["ops@example.org"],
    }),
    directory: urlWith("https", "is not the URL of an ACME directory", "copy it from your CA")
      .describe("The CA's directory. Default: Let's Encrypt.")
      .optional(),
    dns: text(
      /^[a-z][a-z0-9-]*$/,
      "is not a DNS provider of lego",
      "choose one from `lego dnshelp`",
    )
      .describe(
        "Prove the name through this DNS provider of lego. Default: by port 80 of the public VIP.",
      )
      .optional(),
    variables: z
      .array(
        text(
          /^[A-Z][A-Z0-9_]*$/,
          "is not a variable of lego",
          "choose from `lego dnshelp -c PROVIDER`",
          (name) => name.toUpperCase(),
        ),
      )
      .meta({
        description:
          "The variables that `dns` needs. Their values are secrets: that of GANDIV5_API_KEY is acme-dns-gandiv5-api-key. Default none.",
        examples: [["GANDIV5_API_KEY"]],
      })
      .default([]),
  })
  .describe("Where the certificate comes from. The controllers renew it.");

/** With a DNS provider whose variables are only in the operator's environment, they can't. */
export function controllersRenew(
  given: { readonly dns?: string | undefined; readonly variables: readonly string[] } | undefined,
): boolean {
  return given !== undefined && (given.dns === undefined || given.variables.length > 0);
}
