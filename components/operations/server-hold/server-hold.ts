import type { Cloud } from "../../config";
import { takesSnapshots } from "../../config/operations";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import {
  CONTROLLERS_ONLY,
  type Service,
  type ServiceFiles,
  type Target,
  tcp,
} from "../../core/service";
import { usesTls } from "../../core/tls-stages";
import { identityPath, TRUST_CONTROLLERS, trustPath } from "../../security/identities";
import { lines, unitPath } from "../../util/render";

const PORT = 8410;
const NAME = "openstack-ha-hold";
const PROGRAM = "/usr/local/lib/openstack-ha/hold.py";
const CONF = "/etc/openstack-ha/hold.json";
const SOCKET = `${NAME}.socket`;
const SOCKET_FILE = `/etc/systemd/system/${SOCKET}`;
/** Chosen: a guest writes its caches to its disks, and then waits for the snapshots. */
const [FREEZE_SECONDS, HOLD_SECONDS] = [30, 10];

const check: Check = () => ({ params: { units: [SOCKET] }, verify: "lib/verify-units.sh" });

/** For a controller that asks for a hold. */
export const holdAccess = (cloud: Cloud): object => ({
  identity: usesTls(cloud) ? identityPath("controller") : null,
  port: PORT,
  seconds: (FREEZE_SECONDS + 2 * HOLD_SECONDS) * cloud.timeFactor,
  trust: trustPath("hosts"),
});

/** The host itself ends each hold, so a dead job leaves no server frozen or paused. */
export const serverHold: Service = {
  name: "server-hold",
  layer: "operations",
  roles: ["compute"],
  rare: true,
  needsCompute: true,
  when: takesSnapshots,
  mode: "per host",
  manager: "systemd",
  why: "holds a server (VM) still while a backup takes snapshots of its disks, and lets it go after 10 s at most",
  whenItDies: "systemd lets the server (VM) go, and its backup is tried again",
  health: "its socket listens",
  memoryMiB: 0,
  packages: ["python3-libvirt"],
  ownUnits: [SOCKET],
  ports: [tcp(PORT, "holds a server (VM) for its backup", CONTROLLERS_ONLY)],
  impacts: [
    {
      files: [SOCKET_FILE],
      how: "restarts",
      what: "the socket for backups of servers",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    start: {
      content: (target) => ({
        ...withParams(check(target.cloud, target.host), { files: [SOCKET_FILE] }),
        files: files(target),
        script: ["lib/restart-at-once.sh", "lib/start-own-units.sh"],
      }),
    },
  },
};

function files({ cloud, host }: Target): ServiceFiles {
  const { timeFactor } = cloud;
  const command = `${PROGRAM} ${CONF} /run/${NAME}/%i.json`;
  const config = {
    freeze_seconds: FREEZE_SECONDS * timeFactor,
    identity: usesTls(cloud) ? identityPath("host") : null,
    seconds: HOLD_SECONDS * timeFactor,
    trust: TRUST_CONTROLLERS,
  };
  return {
    [PROGRAM]: { content: scriptFile("server-hold/hold.py"), mode: "0755" },
    [CONF]: { content: sortedJson(config) },
    [SOCKET_FILE]: {
      content: lines(
        "[Socket]",
        `ListenStream=${host.addresses.management}:${PORT}`,
        "Accept=yes",
        "FreeBind=yes",
        // Each guest whose agent hangs keeps one for a while.
        "MaxConnections=256",
        "",
        "[Install]",
        "WantedBy=sockets.target",
      ),
    },
    [unitPath(`${NAME}@`)]: {
      content: lines(
        "[Unit]",
        "Description=Hold a server still for its backup",
        // The job reports its errors. They don't make the host unhealthy.
        "CollectMode=inactive-or-failed",
        "After=libvirtd.service",
        "",
        "[Service]",
        "Type=oneshot",
        `ExecStart=${command}`,
        `ExecStopPost=${command} release`,
        "StandardInput=socket",
        "StandardOutput=journal",
        `SyslogIdentifier=${NAME}`,
        `TimeoutStartSec=${(FREEZE_SECONDS + 3 * HOLD_SECONDS) * timeFactor}`,
        // A guest that freezes late still gets its thaw.
        "TimeoutStopSec=1h",
      ),
    },
  };
}
