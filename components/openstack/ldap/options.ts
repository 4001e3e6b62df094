import { z } from "zod";
import { flag, iniOptions, oneLine, pemFile, text, userDomain } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const name = (description: string, example: string) =>
  oneLine.min(1).meta({ description, examples: [example] });

const ldap = z
  .strictObject({
    domain: userDomain
      .describe("Keystone's domain for these users. Default company.")
      .default("company"),
    urls: z
      .array(
        text(
          /^ldaps?:\/\/[a-z0-9.-]+(?::\d+)?$/,
          "is not the URL of an LDAP server",
          "write ldap or ldaps, and the server's name",
          (url) => url.toLowerCase().replace(/\/$/, ""),
        ),
      )
      .min(1)
      .refine((urls) => new Set(urls.map((url) => url.split(":")[0])).size < 2, {
        error: "some are ldap and some ldaps; use the same for all",
      })
      .describe("The servers. Keystone uses the first that answers."),
    startTls: flag(true).describe("Whether URLs with ldap, not ldaps, use StartTLS. Default true."),
    authority: pemFile(
      "PEM file with the servers' CA. Default: the CAs that the hosts trust.",
    ).optional(),
    bindDn: name(
      "Account that Keystone searches with. Its password is the secret ldap-bind. Default none.",
      "cn=keystone,dc=example,dc=org",
    ).optional(),
    users: name("Where the users are.", "ou=people,dc=example,dc=org"),
    groups: name(
      "Where the groups are. Default: with the users.",
      "ou=groups,dc=example,dc=org",
    ).optional(),
    schema: z
      .enum(["openldap", "posix", "active-directory"])
      .describe("`openldap` has groupOfNames, and `posix` has posixGroup. Default openldap.")
      .default("openldap"),
    options: iniOptions
      .meta({
        description: "More of Keystone's section ldap. Default none.",
        examples: [{ user_filter: "(employeeType=staff)" }],
      })
      .default({}),
  })
  .describe("Users and groups from an LDAP directory, which Keystone only reads.");

export const options = {
  blocks: { ldap: ldap.optional() },
  secrets: { "ldap-bind": { kind: "password", meaning: "the account ldap.bindDn", given: "oslo" } },
} satisfies ServiceOptions;
