import { z } from "zod";
import { oneLine, pemFile, text, userDomain, integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const word = (what: string) =>
  text(/^[\w.:/@+~-]+$/, `is not ${what}`, "copy it from the provider, without spaces or quotes");

const openid = z
  .strictObject({
    name: userDomain
      .describe("Of the provider in Keystone, and of its users' domain. Default sso.")
      .default("sso"),
    title: oneLine
      .describe("What the dashboard's login page calls it. Default SSO.")
      .default("SSO"),
    issuer: text(
      /^https:\/\/[\w.:/~%-]+$/,
      "is not the URL of an OpenID provider",
      "write its issuer, which begins with https",
      (url) => url.replace(/\/\.well-known\/openid-configuration$/, ""),
    ).describe("The provider's URL."),
    authority: pemFile(
      "PEM file with the provider's CA. Default: the CAs that the hosts trust.",
    ).optional(),
    clientId: word("the id of a client").meta({
      description: "The cloud's client there. Its secret is openid-client.",
      examples: ["openstack"],
    }),
    cliClientId: word("the id of a client")
      .describe("Another client whose tokens count, for the command line. Default none.")
      .optional(),
    scopes: z
      .array(word("a scope"))
      .describe("What the dashboard asks for, besides openid. Default: profile, email.")
      .default(["profile", "email"]),
    nameClaim: word("the name of a claim")
      .describe("Claim with a user's name. Default preferred_username.")
      .default("preferred_username"),
    membershipHours: integer(0, 8760, 24).describe(
      "Hours after a login for which Keystone remembers the user's groups. Application credentials work so long. Default 24.",
    ),
    groupsClaim: word("the name of a claim")
      .describe("Claim with a user's groups. Default groups.")
      .default("groups"),
  })
  .describe("Login by OpenID Connect.");

export const options = {
  blocks: { openid: openid.optional() },
  secrets: {
    "openid-client": { kind: "password", meaning: "the client openid.clientId", given: "apache" },
    "openid-cookies": {
      kind: "password",
      meaning: "key that encrypts the cookies of a login by OpenID",
    },
  },
} satisfies ServiceOptions;
