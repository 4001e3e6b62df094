import { sortedJson, scriptFile } from "../../core/document";
import { REQUEST_SECONDS, timeoutsOf } from "../../config/timeouts";
import { programUnit, slowerPolling } from "../../util/render";
import type { Service, Target, Watched } from "../../core/service";
import { hostsRunning, runsOn } from "../../core/runs-on";
import { localUrl, peerUrl } from "../../core/url";

const PROGRAM = "/usr/local/lib/openstack-ha/watchdog.py";
const DAEMONS = "/etc/openstack-ha/watchdog.json";
const UNIT = "openstack-ha-watchdog.service";
const files = [PROGRAM, DAEMONS, `/etc/systemd/system/${UNIT}`];

/** Seconds without an answer, and without CPU time for a daemon that answers nobody: agents were seen to sleep for 22 s. */
const SILENT = 10;
const IDLE = 60;
/** Without an answer, for a daemon whose answers cost CPU time. */
const COSTLY = 30;

/** Extra seconds on each next host, so that MariaDB and RabbitMQ are never killed on most controllers at once. */
const TURN = 10;

/** Restarts daemons that run and do nothing. */
export const watchdog: Service = {
  name: "watchdog",
  layer: "hosts",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  mode: "per host",
  manager: "systemd",
  why: "systemd and Pacemaker restart a daemon that has ended, but not one that hangs",
  whenItDies: "systemd restarts it",
  health: "its unit runs",
  memoryMiB: 20,
  operations: { update: { units: [UNIT] } },
  packages: ["python3"],
  ports: [],
  impacts: [
    {
      files,
      how: "restarts",
      what: "the watchdog",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check: () => ({ params: { units: [UNIT], urls: [] }, verify: "lib/verify-api.sh" }),
  stages: {
    configure: {
      content: (target) => ({
        files: {
          [DAEMONS]: { content: sortedJson(watched(target)) },
          [PROGRAM]: { content: scriptFile("watchdog/watchdog.py"), mode: "0755" },
          [files[2]!]: {
            content: programUnit(
              "Restart daemons that hang",
              `${PROGRAM} ${DAEMONS}`,
              "Type=notify",
              `WatchdogSec=${60 * target.cloud.timeFactor}`,
              ...slowerPolling(target.cloud),
            ),
          },
        },
      }),
    },
    start: {
      content: () => ({
        params: { files, units: [UNIT], urls: [] },
        script: "lib/start-units.sh",
        verify: "lib/verify-api.sh",
      }),
    },
  },
};

/** The daemons of a host. */
function watched({ cloud, host, services }: Target): Record<string, object> {
  const { factor, leastSeconds } = timeoutsOf(cloud).watchdog;
  const limit = (seconds: number): number =>
    cloud.timeFactor * Math.max(leastSeconds, factor * seconds);
  const own = services.filter((service) => runsOn(host, service));
  return Object.fromEntries(
    own.flatMap((service) => {
      const peers = hostsRunning(cloud, service);
      const others = peers.filter(({ name }) => name !== host.name);
      const behind = (service.frontends ?? []).flatMap(({ unit, port, check, costlyCheck }) => {
        const path = costlyCheck ? "/" : check;
        const how = {
          seconds: costlyCheck ? COSTLY : SILENT,
          // All workers may be waiting in requests that are allowed to take long.
          busy_seconds: cloud.timeFactor * (REQUEST_SECONDS + IDLE),
          url: localUrl(cloud, host, port, path),
          peers: others.map(({ addresses }) => peerUrl(cloud, addresses.management, port, path)),
        };
        return unit ? [[`${unit}.service`, how]] : [];
      });
      const all = [
        ...(service.units ?? [])
          // If Corosync hangs, the other controllers fence the host.
          .filter((unit) => unit.endsWith(".service") && unit !== "corosync.service")
          .map((unit) => [unit, { seconds: IDLE }]),
        ...behind,
        ...Object.entries(service.watched ?? {}),
      ] as [string, Watched][];
      // All clients wait for the HAProxy that has the VIP.
      const inTurn = service.mode === "active/active" && service.name !== "haproxy";
      const turn = inTurn ? peers.findIndex(({ name }) => name === host.name) % 3 : 0;
      return all.map(([name, how]) => [
        name,
        { ...how, needs: how.needs?.(cloud), seconds: limit(how.seconds + turn * TURN) },
      ]);
    }),
  );
}
