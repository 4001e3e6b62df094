import type { Cloud, HostConfig } from "../../config";
import { lines, secret } from "../../util/render";
import { vipUrl } from "../../core/url";
import { hasEnvironment, prefix, sitePackages } from "../../release/environment";
import { listenAddress } from "../../core/ports";
import { offersTls } from "../../core/tls-stages";
import { KEYSTONE_PORT } from "../oslo";

/** An Apache of its own, in which mod_auth_openidc passes a user's claims to a Keystone. */

export const UNIT = "keystone-openid";
export const PORT = 5001;
export const AUTHORITY = "/etc/keystone/openid-authority.pem";
/** provider.sh writes it, from what the provider publishes. */
export const DISCOVERED = "/etc/keystone/openid-discovered.conf";

export function loginPaths({ openid }: Cloud): Record<"browser" | "redirect" | "token", string> {
  const protocol = `OS-FEDERATION/identity_providers/${openid!.name}/protocols/openid`;
  return {
    browser: `/v3/auth/${protocol}/websso`,
    redirect: "/v3/redirect_uri",
    token: `/v3/${protocol}/auth`,
  };
}

export const discoveryUrl = ({ openid }: Cloud): string =>
  `${openid!.issuer.replace(/\/$/, "")}/.well-known/openid-configuration`;

export function apacheConf(cloud: Cloud, host: HostConfig): string {
  const { authority, cliClientId, clientId, scopes } = cloud.openid!;
  const { browser, redirect, token } = loginPaths(cloud);
  const program = hasEnvironment(cloud)
    ? `${sitePackages(cloud)}/keystone/wsgi/api.py`
    : "/usr/bin/keystone-wsgi-public";
  const location = (path: string, ...rules: string[]): string[] => [
    `<Location ${path}>`,
    ...rules.map((rule) => `    ${rule}`),
    "</Location>",
  ];
  return lines(
    ...["mpm_event", "authn_core", "authz_core", "authz_user", "auth_openidc", "wsgi"].map(
      (name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`,
    ),
    `ServerName ${UNIT}`,
    `Listen ${listenAddress(cloud, host)}:${PORT}`,
    "User keystone",
    "Group keystone",
    `DefaultRuntimeDir /run/${UNIT}`,
    `PidFile /run/${UNIT}/pid`,
    // To the journal. With `syslog`, Keystone's own messages would be lost.
    "ErrorLog |/usr/bin/cat",
    "StartServers 1",
    "MinSpareThreads 5",
    "LimitRequestFieldSize 16384",
    "",
    `WSGISocketPrefix /run/${UNIT}/wsgi`,
    "WSGIRestrictEmbedded On",
    `WSGIDaemonProcess openid threads=2${hasEnvironment(cloud) ? ` python-home=${prefix(cloud)}` : ""}`,
    `WSGIScriptAlias / ${program} process-group=openid application-group=%{GLOBAL}`,
    "",
    `Include ${DISCOVERED}`,
    ...(authority ? [`OIDCCABundlePath ${AUTHORITY}`] : []),
    `OIDCProviderMetadataURL ${discoveryUrl(cloud)}`,
    `OIDCClientID ${clientId}`,
    `OIDCClientSecret ${secret("openid-client")}`,
    `OIDCScope "${[...new Set(["openid", ...scopes])].join(" ")}"`,
    `OIDCRedirectURI ${vipUrl(cloud, "public", KEYSTONE_PORT, redirect)}`,
    ...(cloud.tls || offersTls(cloud) ? ["OIDCXForwardedHeaders X-Forwarded-Proto"] : []),
    // Any controller can finish a login that another has begun.
    `OIDCCryptoPassphrase ${secret("openid-cookies")}`,
    "OIDCSessionType client-cookie",
    // Keystone's token takes over at once.
    "OIDCSessionMaxDuration 30",
    "OIDCCookiePath /v3",
    // A client's headers arrive as HTTP_*, so it can't forge these.
    "OIDCPassClaimsAs environment",
    "OIDCClaimPrefix OIDC-",
    "OIDCClaimDelimiter ;",
    "",
    ...location("/", "Require all denied"),
    ...location("/healthcheck", "Require all granted"),
    ...[browser, redirect].flatMap((path) =>
      location(path, "AuthType openid-connect", "Require valid-user"),
    ),
    // The provider signs tokens for other applications too.
    ...location(
      token,
      "AuthType oauth20",
      ...[clientId, cliClientId ?? []].flat().map((id) => `Require claim aud:${id}`),
    ),
  );
}
