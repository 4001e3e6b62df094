import type { Cloud } from "../../config";
import type { IniSections } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import { identityPath, trustPath } from "../../security/identities";
import { offersTls, requiresTls } from "../../core/tls-stages";
import { policyFile } from "../oslo";

/** What accounts without the role admin may do in Nova. */

const FOR_SERVICES = [
  // Neutron's token travels with each event to a compute host.
  "os-server-external-events:create",
  // A compute host checks itself, and comes back after a drain.
  "os-hypervisors:list-detail",
  "os-services:list",
  "os-services:update",
];

export function accessFiles(cloud: Cloud): ServiceFiles {
  const rules = FOR_SERVICES.map(
    (rule) => [`os_compute_api:${rule}`, "rule:context_is_admin or role:service"] as const,
  );
  return offersTls(cloud) ? policyFile("nova", Object.fromEntries(rules)) : {};
}

/** For the section vnc of the console proxy. A server has TLS from its next start or migration on. */
export function consoleTls(cloud: Cloud): IniSections[string] {
  if (!offersTls(cloud)) return {};
  const identity = identityPath("controller", "nova");
  return {
    auth_schemes: requiresTls(cloud) ? "vencrypt" : "vencrypt,none",
    vencrypt_ca_certs: trustPath("hosts"),
    vencrypt_client_cert: identity,
    vencrypt_client_key: identity,
  };
}
