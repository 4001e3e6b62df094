import type { ServiceFiles, Target } from "../../core/service";
import { keyringFile } from "../../shared/ceph-client/ceph-client";
import type { Cloud } from "../../config";
import { type IniSections, merged } from "../../util/render";

/** What differs where nova-compute runs on a controller. There, Nova's API and Cinder own the files at the usual paths. */

export const OWN_FOLDER = "/etc/nova/compute";
const OWN_KEYRING = `${OWN_FOLDER}/ceph.client.cinder.keyring`;

type Host = Pick<Target["host"], "roles">;

const isController = ({ roles }: Host): boolean => roles.includes("controller");

/** With the same name everywhere, so that the option `config` finds it. */
export function confPath(host: Host): string {
  return `${isController(host) ? OWN_FOLDER : "/etc/nova"}/nova.conf`;
}

export function cephKeyring(cloud: Cloud, host: Host): ServiceFiles {
  const usual = { ...keyringFile(cloud, "cinder", "nova"), ...keyringFile(cloud, "nova", "nova") };
  if (!cloud.ceph.enabled || !isController(host)) return usual;
  const files = Object.values(usual);
  const content = merged(files.map((file) => file.content as IniSections));
  return { [OWN_KEYRING]: { ...files[0]!, content } };
}

/** Lines of its unit. */
export function cephEnvironment(host: Host): string[] {
  return isController(host) ? [`Environment=CEPH_KEYRING=${OWN_KEYRING}`] : [];
}
