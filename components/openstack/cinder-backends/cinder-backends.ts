import type { Cloud } from "../../config";
import { backendSecret } from "../../config/given-secrets";
import { type Check, withParams } from "../../core/document";
import { type IniSections, lines, osloValues, secret, unitPath } from "../../util/render";
import { inClear, type Service, type ServiceFiles, type Target, tcp } from "../../core/service";
import { programPath } from "../../release/environment";
import { patchLines } from "../../release/patches";
import { boundedFolder, trusting } from "../../security/sandbox";
import { CONVERSION } from "../cinder/cinder";
import { daemonUnit } from "../oslo";
import { attachingFiles, LOCKS_FILE, MULTIPATH_FILE, usesMultipath } from "./attaching";
import { centralBackends } from "../../config/backends";

const UNIT = "cinder-backends";

const CINDER_CONF = "/etc/cinder/cinder.conf";
const CONF = "/etc/cinder/backends.conf";
const FILES = [CINDER_CONF, CONF, unitPath(UNIT)];
const TARGET = "openstack-ha-volumes.target";
/** Volumes belong to this name, on whichever controller the service runs. */
const HOST = "controllers";

const helpers = (cloud: Cloud): string[] => [
  ...new Set([
    ...cloud.volumeBackends.flatMap(({ units }) => units),
    ...(usesMultipath(cloud) ? ["multipathd.service"] : []),
  ]),
];

const packagesOf = (cloud: Cloud): string[] => [
  ...cloud.volumeBackends.flatMap(({ packages }) => packages),
  ...(usesMultipath(cloud) ? ["multipath-tools"] : []),
];

const check: Check = (cloud, { roles }) => ({
  params: {
    backends: roles.includes("controller")
      ? centralBackends(cloud).map(({ name }) => `${HOST}@${name}`)
      : [],
    helpers: helpers(cloud),
    unit: `${UNIT}.service`,
  },
  verify: "cinder-backends/verify.sh",
});

/** Cinder's volume service for storage other than Ceph, and what hosts need to attach its volumes. */
export const cinderBackends: Service = {
  name: "cinder-backends",
  layer: "openstack",
  roles: ["controller", "compute", "volume"],
  needsCompute: true,
  rare: true,
  when: ({ volumeBackends }) => volumeBackends.length > 0,
  single: (cloud) => centralBackends(cloud).length > 0,
  mode: "active/passive",
  manager: "Pacemaker",
  why: "most drivers of `volumeBackends` must not run twice",
  whenItDies: "Pacemaker starts it on another controller. Attached volumes keep working",
  health: "each backend has reported lately, and its units run",
  memoryMiB: 150,
  upgrade: {},
  packages: [],
  extraPackages: ({ cloud }) => (cloud ? packagesOf(cloud) : []),
  ownUnits: [TARGET],
  ports: [
    {
      ...tcp(
        3260,
        "iSCSI, with the driver for LVM",
        inClear("iSCSI has a password for each volume, and no TLS"),
      ),
      from: ["controller", "compute", "volume"],
    },
  ],
  impacts: [
    {
      files: FILES,
      how: "restarts",
      what: "the volume service of volumeBackends",
      turns: true,
      notice:
        "requests for these volumes wait. One that is created or moved at that moment may end in an error",
      apiCallsMayFail: true,
    },
  ],
  check,
  needs: ["cinder"],
  stages: {
    configure: {
      after: ["cinder.configure", "cinder-lvm.install", "nova-compute.install"],
      content: (target) => ({
        files: { ...files(target), ...attachingFiles(target.cloud, target.host) },
        params: { locks: LOCKS_FILE, multipath: MULTIPATH_FILE },
        script: "cinder-backends/configure.sh",
      }),
    },
    start: {
      reads: ["cinder.configure"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: FILES, target: TARGET }),
        script: ["pacemaker/single.sh", "cinder-backends/start.sh"],
      }),
    },
  },
};

function files({ cloud, host }: Target): ServiceFiles {
  const command = `${programPath(cloud, "cinder-volume")} --config-file ${CINDER_CONF} --config-file ${CONF} --log-file /var/log/cinder/${UNIT}.log`;
  return {
    [`/etc/systemd/system/${TARGET}`]: {
      content: lines(
        "[Unit]",
        "Description=What volume backends need",
        `Wants=${helpers(cloud).join(" ")}`,
        "Before=nova-compute.service",
        "",
        "[Install]",
        "WantedBy=multi-user.target",
      ),
    },
    ...(host.roles.includes("controller") &&
      centralBackends(cloud).length > 0 && {
        [CONF]: {
          content: backendSections(centralBackends(cloud), HOST),
          mode: "0640",
          group: "cinder",
        },
        [unitPath(UNIT)]: {
          content: daemonUnit(
            UNIT,
            "cinder",
            command,
            ...trusting(cloud),
            ...patchLines(cloud, "cinder-backends"),
          ),
        },
        ...(!cloud.ceph.enabled && boundedFolder(cloud, UNIT, CONVERSION, "cinder")),
      }),
  };
}

/** @param host The name that their volumes belong to. */
export function backendSections(
  volumeBackends: Cloud["volumeBackends"],
  host: string,
): IniSections {
  return {
    DEFAULT: { cluster: "", enabled_backends: volumeBackends.map(({ name }) => name).join() },
    ...Object.fromEntries(
      volumeBackends.map(({ driver, multipath, name, options, secrets }) => [
        name,
        {
          ...(multipath && { use_multipath_for_image_xfer: true }),
          ...osloValues(options),
          ...Object.fromEntries(
            secrets.map((option) => [option, secret(backendSecret(name, option))]),
          ),
          backend_host: host,
          volume_backend_name: name,
          volume_driver: driver,
        },
      ]),
    ),
  };
}
