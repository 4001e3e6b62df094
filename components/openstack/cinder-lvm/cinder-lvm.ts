import type { Cloud, HostConfig } from "../../config";
import { centralBackends, hostBackends } from "../../config/backends";
import { type Check, withParams } from "../../core/document";
import type { Service, ServiceFiles } from "../../core/service";
import { vipUrl } from "../../core/url";
import { boundedFolder, boundedPaths, trusting } from "../../security/sandbox";
import { merged, unitPath } from "../../util/render";
import { configFolder } from "../api";
import { backendSections } from "../cinder-backends/cinder-backends";
import {
  CINDER_OPTIONS,
  CINDER_PORT,
  cinderConf,
  CONVERSION,
  ISCSI_UNITS,
  LOCK_FOLDER,
} from "../cinder/cinder";
import { programPath } from "../../release/environment";
import { patchLines } from "../../release/patches";
import { accountSection, daemonUnit, keystoneUrl } from "../oslo";

const NAME = "cinder-lvm";
/** With the usual name, so that the option `config` finds it. On a controller, Cinder's API owns the usual path. */
const CINDER_CONF = "/etc/cinder/lvm/cinder.conf";
const CONF = "/etc/cinder/lvm/backends.conf";

const check: Check = (cloud, { name }) => ({
  params: {
    backends: hostBackends(cloud).map((backend) => `${name}@${backend.name}`),
    identity: keystoneUrl(cloud, "internal"),
    units: [`${NAME}.service`],
    volume: vipUrl(cloud, "internal", CINDER_PORT, "/v3"),
  },
  secrets: ["cinder"],
  verify: `${NAME}/verify.sh`,
});

/** Cinder's volume service for a host's own volume groups. cinder-backends brings LVM and the iSCSI target. */
export const cinderLvm: Service = {
  name: NAME,
  layer: "openstack",
  roles: ["volume"],
  needsCompute: true,
  rare: true,
  when: (cloud) => hostBackends(cloud).length > 0,
  mode: "per host",
  manager: "systemd",
  why: "its volumes are on its host's own disks",
  whenItDies:
    "systemd restarts it, and attached volumes keep working. While its host is down, its volumes are too",
  health: "Cinder counts each of its backends as up",
  memoryMiB: 150,
  upgrade: {},
  packages: ["cinder-volume", "python3-pymysql"],
  units: [`${NAME}.service`],
  disabled: ISCSI_UNITS,
  ports: [],
  impacts: [
    {
      files: [CINDER_CONF, CONF, unitPath(NAME), ...boundedPaths(NAME)],
      how: "restarts",
      what: "the volume service for LVM",
      turns: false,
      notice:
        "requests for its volumes wait. One that is created or moved at that moment may end in an error",
      apiCallsMayFail: true,
    },
  ],
  check,
  needs: ["cinder", "cinder-backends"],
  departure: { forget: `${NAME}/forget.sh` },
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        directories: { ...configFolder("cinder"), ...LOCK_FOLDER },
        files: files(cloud, host),
        ...(!host.roles.includes("controller") && { script: `${NAME}/configure.sh` }),
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { files: Object.keys(files(cloud, host)) }),
        script: "lib/start-units.sh",
      }),
    },
  },
};

function files(cloud: Cloud, host: HostConfig): ServiceFiles {
  const backends = hostBackends(cloud).map((each) => ({
    ...each,
    options: { ...each.options, target_ip_address: host.addresses.storage },
  }));
  const command = `${programPath(cloud, "cinder-volume")} --config-file ${CINDER_CONF} --config-file ${CONF} --log-file /var/log/cinder/${NAME}.log`;
  // Another of Cinder's units mounts it there.
  const isBounded =
    host.roles.includes("controller") && (cloud.ceph.enabled || centralBackends(cloud).length > 0);
  // The host needs no password of Nova's.
  const conf = merged([cinderConf(cloud, host), { nova: accountSection(cloud, "cinder") }]);
  return {
    [CINDER_CONF]: { content: conf, mode: "0640", group: "cinder", options: CINDER_OPTIONS },
    [CONF]: { content: backendSections(backends, host.name), mode: "0640", group: "cinder" },
    [unitPath(NAME)]: {
      content: daemonUnit(
        NAME,
        "cinder",
        command,
        ...trusting(cloud),
        ...patchLines(cloud, "cinder-lvm"),
      ),
    },
    ...(!isBounded && boundedFolder(cloud, NAME, CONVERSION, "cinder")),
  };
}
