import type { Cloud, HostConfig } from "../config";
import { internalPort, listenAddress, peerPort } from "./ports";
import { type Secured, usesTls } from "./tls-stages";

/** All URLs. Only this file decides between HTTP and HTTPS. */

type Scheme =
  | "gcomm"
  | "rbd"
  | "http"
  | "https"
  | "mysql"
  | "mysql+pymysql"
  | "qemu"
  | "qemu+ssh"
  | "rabbit"
  | "ssl"
  | "tcp";

/** @param authority With its account and port. Some schemes take several, with commas. */
export function url(scheme: Scheme, authority: string, path = ""): string {
  return `${scheme}://${authority}${path}`;
}

/** A service behind a VIP, as clients ask for it. Without a port, that of the scheme. */
export function vipUrl(
  cloud: Pick<Cloud, "security" | "tls" | "vips">,
  vip: "internal" | "public",
  port?: number,
  path = "",
): string {
  const { tls, vips } = cloud;
  const at = port === undefined ? "" : `:${vip === "internal" ? internalPort(cloud, port) : port}`;
  return tls && vip === "public"
    ? url("https", tls.name + at, path)
    : url(vip === "internal" && usesTls(cloud) ? "https" : "http", vips[vip] + at, path);
}

/** A service on one host, not through HAProxy. */
export function hostUrl(address: string, port: number, path = ""): string {
  return url("http", `${address}:${port}`, path);
}

/** A daemon behind the TLS proxy, from its own host. */
export function localUrl(
  cloud: Secured,
  host: Pick<HostConfig, "addresses">,
  port: number,
  path = "",
): string {
  return hostUrl(listenAddress(cloud, host), port, path);
}

/** The same from a controller. */
export function peerUrl(cloud: Secured, address: string, port: number, path = ""): string {
  return url(usesTls(cloud) ? "https" : "http", `${address}:${peerPort(cloud, port)}`, path);
}

export function redfishUrl(address: string, port: number): string {
  return url("https", `${address}:${port}`);
}

export function dashboardUrl(cloud: Pick<Cloud, "security" | "tls" | "vips">): string {
  return vipUrl(cloud, "public", undefined, "/horizon/");
}

export const LETS_ENCRYPT = url("https", "acme-v02.api.letsencrypt.org", "/directory");

/** Pulumi's backend in a folder, as scripts/env writes it. */
export const folderBackend = (folder: string): string => `file://${folder}`;
