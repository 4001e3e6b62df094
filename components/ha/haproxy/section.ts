import type { Cloud, HostConfig } from "../../config";
import { hasOneVip } from "../../config/layout";
import type { Frontend } from "../../core/service";
import { identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { internalPort, proxyPort } from "../../core/ports";

/** Parts of any HAProxy's configuration. */

export function section(name: string, content: readonly string[]): string {
  return [name, ...content.map((line) => `    ${line}`)].join("\n");
}

/** A controller's TLS proxy as a server, with certificates in both directions. */
export function proxyServer({ addresses, name }: HostConfig, port: number): string {
  return `${addresses.management}:${proxyPort(port)} ssl crt ${identityPath("controller")} ca-file ${TRUST_CONTROLLERS} verify required verifyhost ${name}`;
}

/** The condition that a request has come by the public VIP. */
export function fromUsers(cloud: Cloud, { port }: Frontend): string {
  return hasOneVip(cloud) ? `dst_port lt ${internalPort(cloud, port)}` : `dst ${cloud.vips.public}`;
}
