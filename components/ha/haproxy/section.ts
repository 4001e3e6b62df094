import type { HostConfig } from "../../config";
import { identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { proxyPort } from "../../core/ports";

/** Parts of any HAProxy's configuration. */

export function section(name: string, content: readonly string[]): string {
  return [name, ...content.map((line) => `    ${line}`)].join("\n");
}

/** A controller's TLS proxy as a server, with certificates in both directions. */
export function proxyServer({ addresses, name }: HostConfig, port: number): string {
  return `${addresses.management}:${proxyPort(port)} ssl crt ${identityPath("controller")} ca-file ${TRUST_CONTROLLERS} verify required verifyhost ${name}`;
}
