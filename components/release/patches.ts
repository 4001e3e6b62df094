import type { Cloud } from "../config";
import { scriptFile } from "../core/document";
import { digest } from "../util/render";
import { checksPatches, hasEnvironment } from "./environment";

/** The patches that close advisories, or that several daemons need. The runner brings them to each host, and scripts/lib/sitecustomize.py loads those that a unit names. */

interface Patch {
  /** Of its file in scripts/lib/patches, without `.py`. */
  readonly name: string;
  /** The units that load it. `apis` stands for all that check tokens. */
  readonly units: readonly string[];
  /** The lock files of later releases have the fix. */
  readonly onlyDebian?: true;
}

export const PATCHES: readonly Patch[] = [
  { name: "access_rules", units: ["apis"], onlyDebian: true },
  { name: "cinder_clones", units: ["cinder-volume", "cinder-backends"] },
  { name: "cinder_initiator", units: ["cinder-backends", "cinder-lvm"], onlyDebian: true },
  { name: "cinder_messages", units: ["cinder-api"], onlyDebian: true },
  { name: "glance_owner", units: ["glance-api"] },
  { name: "horizon_openrc", units: ["apache2"] },
  { name: "keystone_credentials", units: ["keystone"] },
  { name: "keystone_ec2", units: ["keystone"] },
  { name: "keystone_requests", units: ["keystone"] },
  { name: "neutron_virtual", units: ["neutron-api", "neutron-ovn-maintenance-worker"] },
  { name: "nova_reimage", units: ["nova-api"] },
  // Commands need it too, so scripts/lib/openstack_ha.pth loads it. Keystone's unit only checks that it fits.
  { name: "pymysql_tls", units: ["keystone"], onlyDebian: true },
];

/** Lines of a unit, which then loads its patches, and doesn't start if they don't fit. */
export function patchLines(cloud: Cloud, ...units: readonly string[]): string[] {
  const names = PATCHES.filter(({ onlyDebian }) => !(onlyDebian && hasEnvironment(cloud)))
    .filter((patch) => patch.units.some((unit) => units.includes(unit)))
    .map(({ name }) => name);
  if (names.length === 0) return [];
  const code = names.map((name) => scriptFile(`lib/patches/${name}.py`)).join("");
  return [
    `# A changed patch restarts it: ${digest(code).slice(0, 8)}`,
    `Environment=OPENSTACK_HA_PATCHES=${names.join()}`,
    checksPatches(cloud, ...names),
  ];
}
