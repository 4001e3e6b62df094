import type { Cloud } from "../config";

/** All URLs. Only this file decides between HTTP and HTTPS. */

type Scheme =
  "gcomm" | "http" | "https" | "mysql" | "mysql+pymysql" | "qemu" | "qemu+ssh" | "rabbit" | "tcp";

/** @param authority With its account and port. Some schemes take several, with commas. */
export function url(scheme: Scheme, authority: string, path = ""): string {
  return `${scheme}://${authority}${path}`;
}

/** A service behind a VIP, as clients ask for it. Without a port, that of the scheme. */
export function vipUrl(
  { tls, vips }: Pick<Cloud, "tls" | "vips">,
  vip: "internal" | "public",
  port?: number,
  path = "",
): string {
  const at = port === undefined ? "" : `:${port}`;
  return tls && vip === "public"
    ? url("https", tls.name + at, path)
    : url("http", vips[vip] + at, path);
}

/** A service on one host, not through HAProxy. */
export function hostUrl(address: string, port: number, path = ""): string {
  return url("http", `${address}:${port}`, path);
}

export function redfishUrl(address: string, port: number): string {
  return url("https", `${address}:${port}`);
}

export function dashboardUrl(cloud: Pick<Cloud, "tls" | "vips">): string {
  return vipUrl(cloud, "public", undefined, "/horizon/");
}
