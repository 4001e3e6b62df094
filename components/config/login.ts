import type { Candidate, Report } from "./rules";
import { read } from "./tls";

/** The rules for `ldap` and `openid`. */
export function checkLogin(
  { settings: { ldap, openid }, texts }: Candidate,
  report: Report,
  warn: Report,
): void {
  for (const [name, block] of Object.entries({ ldap, openid }))
    if (block?.authority) read(`${name}.authority`, block.authority, texts, report);
  if (!ldap) return;
  if (ldap.domain === openid?.name)
    report("openid.name", `${ldap.domain} is already the domain of ldap`, "choose another name");
  if ("password" in ldap.options)
    report(
      "ldap.options.password",
      "a secret would be in clear text here",
      "remove it, and set the secret ldap-bind",
    );
  if (!ldap.startTls && ldap.urls[0]!.startsWith("ldap:"))
    warn(
      "ldap.startTls",
      "the users' passwords cross the network in clear text",
      "remove it, and set ldap.authority",
    );
}

/** With the CA's certificate instead of its path. */
export function withAuthority<T extends { authority?: string | undefined }>(
  block: T,
  texts: Candidate["texts"],
): T {
  return block.authority ? { ...block, authority: texts[block.authority] } : block;
}
