import type { Cloud } from "../../config";
import { scriptFile } from "../../core/document";
import type { Upgrade } from "../../core/operations";
import type { IniSections } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import { hasEnvironment, packagedFile } from "../../release/environment";

/** What differs between Nova's releases, and how it moves between them. */

export const PRELOAD = "/usr/local/lib/openstack-ha/nova_preload.py";

export const upgrade: Upgrade = {
  migrate: ["nova-manage db online_data_migrations"],
  expand: ["nova-manage api_db sync", "nova-manage db sync"],
  // With a new API and an old conductor, servers stay in BUILD for ever.
  halts: {
    units: ["api", "api-metadata", "conductor", "novncproxy", "scheduler"].map(
      (name) => `nova-${name}.service`,
    ),
    notice: "the Compute API, metadata and consoles don't answer until it has started again",
  },
  revert: { "2026.1": "nova/revert-2026.1.sh" },
};

export const preloading =
  (debians: string) =>
  (cloud: Cloud): string[] => [hasEnvironment(cloud) ? PRELOAD : debians];

export function releaseFiles(cloud: Cloud): ServiceFiles {
  return hasEnvironment(cloud)
    ? { [PRELOAD]: { content: scriptFile("nova/nova_preload.py") } }
    : {};
}

export function releaseVariables(cloud: Cloud): Record<string, string> {
  if (!hasEnvironment(cloud)) return {};
  return {
    // Debian's file has a filter that oslo.middleware has lost.
    OS_NOVA_CONFIG_FILES: `${packagedFile(cloud, "nova/api-paste.ini")};nova.conf`,
    // For a restart: until then, Nova speaks the protocol of the compute hosts that it found at its start.
    ...(cloud.finalRelease === cloud.release && { OPENSTACK_HA_FINAL: cloud.release }),
  };
}

/** For the section DEFAULT. */
export function releaseOptions(cloud: Cloud): IniSections[string] {
  if (!hasEnvironment(cloud)) return {};
  return {
    // A daemon always sleeps so long before it stops. Nova's own is 160.
    manager_shutdown_timeout: 10,
    rootwrap_config: packagedFile(cloud, "nova/rootwrap.conf"),
  };
}
