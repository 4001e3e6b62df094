import type { Cloud } from "../../config";
import { scriptFile } from "../../core/document";
import type { IniSections } from "../../core/render";
import type { ServiceFiles } from "../../core/service";
import { identityPath, trustPath } from "../../security/identities";
import { offersTls, requiresTls } from "../../security/stages";
import { policyFile } from "../oslo";

/** What accounts without the role admin may do in Nova. */

export const API_PATCHES = ["nova_events", "nova_locations"];

export const patchPath = (name: string): string => `/usr/local/lib/openstack-ha/${name}.py`;

export function apiPatches(cloud: Cloud): string[] {
  return API_PATCHES.filter((name) => name !== "nova_events" || offersTls(cloud));
}

const FOR_SERVICES = [
  // Neutron's token travels with each event to a compute host.
  "os-server-external-events:create",
  // A compute host checks itself, and comes back after a drain.
  "os-hypervisors:list-detail",
  "os-services:list",
  "os-services:update",
];

export function accessFiles(cloud: Cloud): ServiceFiles {
  const patches = apiPatches(cloud).map(
    (name) => [patchPath(name), { content: scriptFile(`nova/${name}.py`) }] as const,
  );
  const rules = FOR_SERVICES.map(
    (rule) => [`os_compute_api:${rule}`, "rule:context_is_admin or role:service"] as const,
  );
  return {
    ...(offersTls(cloud) && policyFile("nova", Object.fromEntries(rules))),
    ...Object.fromEntries(patches),
  };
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
