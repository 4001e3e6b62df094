import type { Cloud, HostConfig } from "../../config";
import { controllersRenew } from "../../config/security";
import { secret } from "../../util/render";
import type { Frontend, ServiceFile, ServiceFiles, Target } from "../../core/service";
import { vipUrl } from "../../core/url";
import { identitySecret } from "../../security/identities";
import { LOOPBACK, portAt } from "../../core/ports";
import { offersTls, requiresTls, usesTls } from "../../core/tls-stages";
import { proxyServer, section } from "./section";

/** HAProxy's part in TLS. */

/** The public VIP's certificate and key. Its path sorts before haproxy.cfg, so it is there when `haproxy -c` checks that file. */
export const PUBLIC_CERTIFICATE = "/etc/haproxy/certs/public.pem";
/** That of the stack file, if the controllers renew it. HAProxy has it until there is a younger one. */
export const STACKS_CERTIFICATE = "/etc/openstack-ha/acme/stack.pem";
export const INTERNAL_CERTIFICATE = "/etc/haproxy/certs/internal.pem";

export function publicCertificate({ tls }: Cloud): ServiceFile {
  return {
    content: `${tls!.certificate.trimEnd()}\n${secret("tls-public")}\n`,
    // HAProxy reads it before it lets go of root.
    mode: "0600",
    // It packs a certificate with its key, and with no other: a reload with another would leave the old one in use.
    validate: [
      "openssl",
      "pkcs12",
      "-export",
      "-in",
      "{}",
      "-passout",
      "pass:",
      "-out",
      "/dev/null",
    ],
  };
}

export function certificateFiles({ cloud, host }: Target): ServiceFiles {
  const { security, tls } = cloud;
  return {
    // Otherwise the service acme writes it.
    ...(tls && !controllersRenew(tls.acme) && { [PUBLIC_CERTIFICATE]: publicCertificate(cloud) }),
    ...(offersTls(cloud) && {
      [INTERNAL_CERTIFICATE]: {
        content: secret(identitySecret("controller", host)) + (security.authority ?? ""),
        mode: "0600",
      },
    }),
  };
}

/**
 * TLS on the public VIP, if there is a certificate. Strangers who keep connections open there must leave some for the database, so each
 * public port gets a twentieth of them.
 */
export function binds(cloud: Cloud, frontend: Frontend, vip: "internal" | "public"): string[] {
  if (vip === "internal") return internalBinds(cloud, frontend);
  const { haproxy, tls, vips } = cloud;
  const { port, tlsPort = port } = frontend;
  const limit = `maxconn ${Math.ceil(haproxy.maxconn / 20)}`;
  const plain = `bind ${vips.public}:${port} ${limit}`;
  if (!tls) return [plain];
  return [
    ...(tlsPort === port ? [] : [plain]),
    `bind ${vips.public}:${tlsPort} ${limit} ssl crt ${PUBLIC_CERTIFICATE} alpn http/1.1`,
  ];
}

function takesBoth(cloud: Cloud, { mode, vips }: Frontend): boolean {
  return mode === "http" && vips.includes("internal") && offersTls(cloud) && !requiresTls(cloud);
}

const socketOf = ({ name }: Frontend, kind: "clear" | "tls"): string =>
  `unix@/run/haproxy/${name}-${kind}.sock`;

function internalBinds(cloud: Cloud, frontend: Frontend): string[] {
  const ssl = ` ssl crt ${INTERNAL_CERTIFICATE} alpn http/1.1`;
  const inner = (kind: "clear" | "tls"): string =>
    `bind ${socketOf(frontend, kind)} user haproxy mode 600 accept-proxy`;
  if (takesBoth(cloud, frontend)) return [inner("clear"), inner("tls") + ssl];
  // The database has TLS of its own.
  return [
    `bind ${cloud.vips.internal}:${portAt(cloud, "internal", frontend)}${requiresTls(cloud) && frontend.mode === "http" ? ssl : ""}`,
  ];
}

/** While clients move to TLS, the first byte of a connection says which kind it is. */
export function sorter(cloud: Cloud, frontend: Frontend): string[] {
  if (!takesBoth(cloud, frontend)) return [];
  return [
    section(`listen ${frontend.name}-either`, [
      "mode tcp",
      `bind ${cloud.vips.internal}:${portAt(cloud, "internal", frontend)}`,
      "no log",
      "timeout tunnel 1h",
      "tcp-request inspect-delay 10s",
      "tcp-request content accept if { req.len gt 0 }",
      "use-server tls if { req.payload(0,1) -m bin 16 }",
      `server tls ${socketOf(frontend, "tls")} send-proxy-v2 weight 0`,
      `server clear ${socketOf(frontend, "clear")} send-proxy-v2`,
    ]),
  ];
}

/** How the HAProxy of one controller reaches the API on another, or its own. */
export function apiServer(cloud: Cloud, here: HostConfig, there: HostConfig, port: number): string {
  if (requiresTls(cloud) && here.name === there.name) return `${LOOPBACK}:${port}`;
  return usesTls(cloud) ? proxyServer(there, port) : `${there.addresses.management}:${port}`;
}

/** Tell the servers whether the client used TLS, for the links in their answers. Clients cannot set these headers. */
export function tellOfTls(cloud: Cloud, { mode, tlsPort, vips }: Frontend): string[] {
  const { tls } = cloud;
  if (mode !== "http" || !(offersTls(cloud) || (tls && vips.includes("public")))) return [];
  return [
    ...(tls?.acme && tlsPort
      ? [
          // The answer follows from the question, so any controller can give it (RFC 8555, 8.3).
          `http-request return content-type text/plain lf-string %[path,field(-1,/)].${secret("acme-account")} if { path_reg '^/[.]well-known/acme-challenge/[-_a-zA-Z0-9]+$' }`,
        ]
      : []),
    ...(tls && tlsPort
      ? [
          `http-request redirect location ${vipUrl(cloud, "public")}%[path] code 301 unless { ssl_fc }`,
        ]
      : []),
    ...(offersTls(cloud) && vips.includes("public")
      ? ["http-request del-header '^(x[-_])?forwarded' -m reg"]
      : []),
    "http-request set-header X-Forwarded-Proto %[ssl_fc,iif(https,http)]",
  ];
}
