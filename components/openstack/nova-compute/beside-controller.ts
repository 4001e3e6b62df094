import type { ServiceFiles, Target } from "../../core/service";
import { runsOn } from "../../core/runs-on";
import { keyringFile } from "../../shared/ceph-client/ceph-client";

/** What differs where nova-compute runs on a controller. There, Nova's API and Cinder own the files at the usual paths. */

export const OWN_FOLDER = "/etc/nova/compute";
const OWN_KEYRING = `${OWN_FOLDER}/ceph.client.cinder.keyring`;

type Host = Pick<Target["host"], "roles">;

const isController = ({ roles }: Host): boolean => roles.includes("controller");

/** With the same name everywhere, so that the option `config` finds it. */
export function confPath(host: Host): string {
  return `${isController(host) ? OWN_FOLDER : "/etc/nova"}/nova.conf`;
}

export function cephKeyring(host: Host): ServiceFiles {
  const usual = keyringFile("cinder", "nova");
  return isController(host) ? { [OWN_KEYRING]: Object.values(usual)[0]! } : usual;
}

/** Lines of its unit. */
export function cephEnvironment(host: Host): string[] {
  return isController(host) ? [`Environment=CEPH_KEYRING=${OWN_KEYRING}`] : [];
}

/** MiB that servers must leave to the control plane, on top of what every compute host keeps. */
export function controlPlaneMiB({ host, services }: Pick<Target, "host" | "services">): number {
  if (!isController(host)) return 0;
  return services
    .filter((each) => runsOn(host, each) && !each.roles.includes("compute"))
    .reduce((sum, { memoryMiB }) => sum + memoryMiB, 0);
}
