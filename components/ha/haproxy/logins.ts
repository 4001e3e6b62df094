import type { Cloud } from "../../config";
import type { Frontend } from "../../core/service";
import { usesTls } from "../../core/tls-stages";
import { fromUsers, section } from "./section";

/**
 * The limit for failed logins. A whole office can share an address, so an address has a budget for each kind of login:
 *
 * - `failed`: the same login failed within the last minute. A client with a stale credential uses up only this one
 * - `worked`: the same login worked within the last week, so it is no guess
 * - `new`: all others. One user gets a third of this one
 *
 * A client that disguises a guess as another kind gains only that kind's budget.
 */

/** For the section `global`: three for a failure, and the one of waiting.ts. */
export const LOGIN_COUNTERS = "tune.stick-counters 4";

const tablesOf = ({ name }: Frontend): Record<"failed" | "rates" | "worked", string> => ({
  failed: `${name}-logins-failed`,
  rates: `${name}-logins-rates`,
  worked: `${name}-logins-worked`,
});

/** Only answers add entries, so refused requests can't push others out. */
export function loginTables(cloud: Cloud, frontend: Frontend): string[] {
  if (!frontend.login || !usesTls(cloud)) return [];
  const { failed, rates, worked } = tablesOf(frontend);
  const table = (name: string, rest: string): string =>
    section(`backend ${name}`, [`stick-table type binary len 16 size 100k ${rest}`]);
  return [
    table(failed, "expire 1m"),
    table(worked, "expire 7d"),
    table(rates, "expire 2m store gpc0,gpc0_rate(1m)"),
  ];
}

export function loginLimit(cloud: Cloud, frontend: Frontend): string[] {
  const { login } = frontend;
  if (!login || !usesTls(cloud)) return [];
  const { failed, rates, worked } = tablesOf(frontend);
  const { password = "req.body", path, refused, user = [] } = login;
  const limit = cloud.security.failuresPerMinute;
  const key = (name: string, samples: readonly string[]): string[] => [
    `http-request set-var-fmt(req.text) '${["src", ...samples].map((each) => `%[${each}]`).join("/")}' if login`,
    `http-request set-var(txn.${name}) var(req.text),sha2(256) if login`,
  ];
  const kind = (name: string, condition: string): string =>
    `http-request set-var(txn.kind) str(${name}) if ${condition}`;
  const deny = (name: string, most: number, condition: string): string =>
    `http-request deny status 429 content-type text/plain string "Too many failed logins. Try again in a minute." hdr Retry-After 60 if ${condition} { var(txn.${name}),table_gpc0_rate(${rates}) ge ${most} }`;
  const digest = (sample: string): string => `${sample},sha2(256),hex`;
  const failure = `login { status ${refused} }`;
  return [
    "acl login var(txn.kind) -m found",
    "acl new_login var(txn.kind) -m str new",
    kind("new", `METH_POST { ${fromUsers(cloud, frontend)} } { path,url_dec -m reg '${path}' }`),
    // A change of a password has the user in its path.
    ...key("user", ["path", ...user].map(digest)),
    ...key("login", ["path", ...user, password].map(digest)),
    kind("worked", `login { var(txn.login),in_table(${worked}) }`),
    kind("failed", `login { var(txn.login),in_table(${failed}) }`),
    ...key("budget", ["var(txn.kind)"]),
    deny("budget", limit, "login"),
    deny("user", Math.ceil(limit / 3), "new_login"),
    `http-response track-sc0 var(txn.login) table ${failed} if ${failure}`,
    `http-response track-sc0 var(txn.login) table ${worked} if login { status lt 400 }`,
    `http-response track-sc2 var(txn.budget) table ${rates} if ${failure}`,
    `http-response track-sc3 var(txn.user) table ${rates} if new_login ${failure}`,
    `http-response sc-inc-gpc0(2) if ${failure}`,
    `http-response sc-inc-gpc0(3) if new_login ${failure}`,
  ];
}
