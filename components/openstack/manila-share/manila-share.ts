import type { Cloud } from "../../config";
import { type Check, withParams } from "../../core/document";
import { dropInPath, type IniSections } from "../../util/render";
import type { Service } from "../../core/service";
import { WITH_CLUSTER } from "../../ha/pacemaker/operations";
import { patchLines } from "../../release/patches";
import { trusting } from "../../security/sandbox";
import { keyOf, keyringPath } from "../../shared/ceph-client/ceph-client";
import { FILE_SYSTEM } from "../../shared/ceph-mds/ceph-mds";
import { BACKEND } from "../manila/manila";
import { daemonCommand, dropIn, PERSISTENT } from "../oslo";

const NAME = "manila-share";
const MANILA_CONF = "/etc/manila/manila.conf";
const CONF = "/etc/manila/share.conf";
const FILES = [MANILA_CONF, CONF, dropInPath(NAME), keyringPath("manila")];
const command = (cloud: Cloud): string => daemonCommand(cloud, "manila", NAME, [MANILA_CONF, CONF]);
/** Shares belong to this name, on whichever controller the service runs. */
const HOST = "controllers";

const SECTIONS: IniSections = {
  DEFAULT: { enabled_share_backends: BACKEND, host: HOST },
  [BACKEND]: {
    cephfs_auth_id: "manila",
    cephfs_conf_path: "/etc/ceph/ceph.conf",
    cephfs_filesystem_name: FILE_SYSTEM,
    driver_handles_share_servers: false,
    share_backend_name: BACKEND,
    share_driver: "manila.share.drivers.cephfs.driver.CephFSDriver",
  },
};

const check: Check = () => ({
  params: { backend: `${HOST}@${BACKEND}` },
  verify: `${NAME}/verify.sh`,
});

export const manilaShare: Service = {
  name: NAME,
  layer: "openstack",
  roles: ["controller"],
  needsCompute: true,
  rare: true,
  when: ({ services }) => services.includes("manila"),
  single: true,
  mode: "active/passive",
  manager: "Pacemaker",
  why: "its locks are files on its host, so it must not run twice",
  whenItDies: "Pacemaker starts it on another controller. Mounted shares keep working",
  health: "it has reported lately",
  memoryMiB: 200,
  operations: { update: WITH_CLUSTER },
  upgrade: {},
  packages: [NAME],
  disabled: [`${NAME}.service`],
  ports: [],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "Manila's share service",
      turns: true,
      notice: "requests for shares wait. Mounted ones keep working",
      apiCallsMayFail: true,
    },
  ],
  check,
  needs: ["ceph-mds", "manila"],
  stages: {
    configure: {
      after: ["manila.configure", "ceph-client.configure"],
      content: ({ cloud }) => ({
        files: {
          ...keyOf("manila", "manila"),
          [CONF]: { content: SECTIONS, mode: "0640", group: "manila" },
          [dropInPath(NAME)]: {
            content: dropIn(
              NAME,
              command(cloud),
              ...PERSISTENT,
              ...trusting(cloud),
              ...patchLines(cloud, NAME),
            ),
          },
        },
      }),
    },
    start: {
      reads: ["manila.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES }),
        script: ["pacemaker/single.sh", `${NAME}/start.sh`],
      }),
    },
  },
};
