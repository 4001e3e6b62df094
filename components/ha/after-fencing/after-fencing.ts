import type { HostConfig } from "../../config";
import { hasOneController } from "../../config/availability";
import { type Check, scriptFile, sortedJson, withParams } from "../../core/document";
import { LOOPBACK } from "../../core/ports";
import { runsOn } from "../../core/runs-on";
import { inClear, type Service, type ServiceFiles, type Target, tcp } from "../../core/service";
import { lines, unitPath, URGENT } from "../../util/render";
import { WAITING } from "../haproxy/waiting";

/** Once Pacemaker has fenced a controller, no daemon waits for a timeout to learn of it (docs/decisions/0067). */

const PORT = 8406;
const FOLDER = "/usr/local/lib/openstack-ha/after-fencing";
const SCRIPTS = `${FOLDER}/services`;
const CONF = "/etc/openstack-ha/after-fencing.json";
const NAME = "openstack-ha-after-fencing";
const SOCKET = `${NAME}.socket`;
const SOCKET_FILE = `/etc/systemd/system/${SOCKET}`;
const WITH_TCP = ["management", "storage", "replication"] as const;

const check: Check = () => ({ params: { units: [SOCKET] }, verify: "after-fencing/verify.sh" });

export const afterFencing: Service = {
  name: "after-fencing",
  layer: "ha",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  when: (cloud) => !hasOneController(cloud),
  mode: "per host",
  manager: "systemd",
  why: "ends the connections to a fenced controller, so that clients use another at once",
  whenItDies: "it runs only after a fencing. Without it, each client waits for its own timeout",
  health: "its socket listens",
  memoryMiB: 0,
  packages: ["fping"],
  ownUnits: [SOCKET],
  ports: [
    tcp(
      PORT,
      "news of a fencing",
      inClear("it takes only a controller's name, and does nothing while that one answers"),
    ),
  ],
  impacts: [
    {
      files: [SOCKET_FILE],
      how: "restarts",
      what: "the socket for news of a fencing",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    configure: {
      content: (target) => ({ directories: { [SCRIPTS]: { purge: true } }, files: files(target) }),
    },
    start: {
      after: ["pacemaker.bootstrap"],
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          alert: isController(host) ? ALERT : "",
          files: [SOCKET_FILE],
        }),
        script: "after-fencing/start.sh",
      }),
    },
  },
};

const isController = ({ roles }: Pick<HostConfig, "roles">): boolean =>
  roles.includes("controller");

/** Pacemaker runs it on each controller, as the account hacluster. */
const ALERT =
  `<alert id="after-fencing" path="${FOLDER}/alert.sh">` +
  "<select><select_fencing/><select_resources/></select>" +
  `<recipient id="after-fencing-socket" value="${LOOPBACK}/${PORT}"/></alert>`;

function files({ cloud, host, hosts, services }: Target): ServiceFiles {
  const config = {
    controllers: Object.fromEntries(
      hosts
        .filter((each) => isController(each) && each.name !== host.name)
        .map(({ addresses, name, nics }) => [
          name,
          [...new Set(WITH_TCP.filter((each) => nics[each]).map((each) => addresses[each]))],
        ]),
    ),
    // Pacemaker alerts only the controllers.
    others: (isController(host) ? hosts : [])
      .filter((each) => !isController(each) && each.state !== "absent")
      .map(({ addresses }) => addresses.management),
    port: PORT,
    scripts: SCRIPTS,
    vips: cloud.vips,
    waiting: WAITING,
  };
  const program = (script: string): ServiceFiles[string] => ({
    content: scriptFile(script),
    mode: "0755",
  });
  return {
    ...Object.fromEntries(
      services.flatMap((each) =>
        each.afterFencing && runsOn(host, each)
          ? [[`${SCRIPTS}/${each.name}`, program(each.afterFencing)]]
          : [],
      ),
    ),
    ...(isController(host) && { [`${FOLDER}/alert.sh`]: program("after-fencing/alert.sh") }),
    [`${FOLDER}/after-fencing.py`]: program("after-fencing/after-fencing.py"),
    [`${FOLDER}/waiting_clients.py`]: { content: scriptFile("after-fencing/waiting_clients.py") },
    [CONF]: { content: sortedJson(config) },
    [SOCKET_FILE]: {
      content: lines(
        "[Socket]",
        `ListenStream=${isController(host) ? LOOPBACK : host.addresses.management}:${PORT}`,
        "Accept=yes",
        "FreeBind=yes",
        "MaxConnections=16",
        "",
        "[Install]",
        "WantedBy=sockets.target",
      ),
    },
    [unitPath(`${NAME}@`)]: {
      content: lines(
        "[Unit]",
        "Description=Stop waiting for a fenced controller",
        // Its errors are in the journal. They don't make the host unhealthy.
        "CollectMode=inactive-or-failed",
        "",
        "[Service]",
        "Type=oneshot",
        `ExecStart=${FOLDER}/after-fencing.py ${CONF}`,
        "StandardInput=socket",
        "StandardOutput=journal",
        `SyslogIdentifier=${NAME}`,
        `TimeoutStartSec=${120 * cloud.timeFactor}`,
        URGENT,
      ),
    },
  };
}
