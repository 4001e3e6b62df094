import type { Cloud } from "../../config";
import { scriptFile } from "../../core/document";
import { lines, secret } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import { others } from "../../secrets/versions";

/** Encrypted OSDs. Their key is on the system disk, and comes from the seed, so a reinstalled host opens them again. */

const UNLOCK = "/usr/local/lib/openstack-ha/ceph/unlock";

export const luksScripts = ({ ceph }: Cloud): string[] => (ceph.encrypt ? ["ceph/luks.sh"] : []);

export const luksSecrets = (cloud: Cloud): string[] =>
  cloud.ceph.encrypt ? ["ceph-disks", ...others(cloud, "ceph-disks")] : [];

export function luksFiles({ ceph }: Cloud): ServiceFiles {
  if (!ceph.encrypt) return {};
  return {
    "/etc/openstack-ha/osd-key": { content: secret("ceph-disks"), mode: "0400" },
    [UNLOCK]: { content: scriptFile("ceph/unlock.sh"), mode: "0755" },
    "/etc/systemd/system/ceph-osd@.service.d/luks.conf": {
      content: lines("[Service]", `ExecStartPre=+${UNLOCK} /var/lib/ceph/osd/ceph-%i`),
    },
    "/etc/udev/rules.d/90-openstack-ha-luks.rules": {
      content: lines('ENV{DM_NAME}=="osd-*", OWNER="ceph", GROUP="ceph", MODE="0660"'),
    },
  };
}
