import { healthTask, noticeTasks } from "../../core/checks";
import { type Check, scriptFile, withParams } from "../../core/document";
import { jobFiles, jobFolder, timersOf } from "../../core/jobs";
import { dropInPath } from "../../util/render";
import { runsOn } from "../../core/runs-on";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { localUrl } from "../../core/url";
import { listenAddress } from "../../core/ports";
import { withFlags } from "./daemon";
import { operations, PORT } from "./operations";

const NAME = "prometheus-node-exporter";
const TEXT_FILES = "/var/lib/openstack-ha/metrics";
const UNITS = [`${NAME}.service`, ...timersOf("checks")];
const COLLECTORS =
  "bonding conntrack cpu diskstats edac filesystem hwmon loadavg mdadm meminfo netdev pressure stat textfile time timex uname vmstat";
/** A controller's checks take seconds of processor time. */
const CHECK_EVERY_SECONDS = 300;

const check: Check = (cloud, host) => ({
  params: { units: UNITS, urls: [localUrl(cloud, host, PORT, "/")] },
  verify: "lib/verify-api.sh",
});

/** The metrics of a host, and with them what `status` would say of it. */
export const exporters: Service = {
  name: "exporters",
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  rare: true,
  when: ({ monitoring }) => monitoring.enabled,
  mode: "per host",
  manager: "systemd",
  why: "offers the metrics of its host, and the results of its checks",
  whenItDies: "systemd restarts it",
  health: "the node exporter answers, and the timer of the checks runs",
  memoryMiB: 20,
  operations,
  packages: [NAME],
  ownUnits: UNITS,
  ports: [],
  impacts: [
    {
      files: [dropInPath(NAME)],
      how: "restarts",
      what: "the node exporter",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  check,
  stages: {
    start: {
      // The check of a service that has yet to start would cause an alert.
      afterCloud: true,
      content: (target) => ({
        ...withParams(check(target.cloud, target.host), {
          files: [dropInPath(NAME)],
          timers: timersOf("checks"),
        }),
        directories: { [TEXT_FILES]: {} },
        files: { ...nodeExporter(target), ...checksJob(target) },
        script: ["lib/restart-at-once.sh", "lib/start-units.sh", "lib/start-timers.sh"],
      }),
    },
  },
};

function nodeExporter({ cloud, host }: Target): ServiceFiles {
  return withFlags(NAME, [
    `web.listen-address=${listenAddress(cloud, host)}:${PORT}`,
    "collector.disable-defaults",
    ...COLLECTORS.split(" ").map((name) => `collector.${name}`),
    // Each server (VM) has some.
    "collector.netdev.device-exclude=^(tap|veth|lo)",
    "collector.filesystem.mount-points-exclude=^/(dev|proc|run|sys)",
    `collector.textfile.directory=${TEXT_FILES}`,
  ]);
}

function checksJob(target: Target): ServiceFiles {
  const { cloud, host, services } = target;
  const program = `${jobFolder("checks")}/run`;
  const own = services.filter((each) => runsOn(host, each));
  return {
    [program]: { content: scriptFile("exporters/checks.py"), mode: "0755" },
    ...jobFiles(target, {
      name: "checks",
      description: "Check this host's services, for the alerts",
      when: [
        `OnActiveSec=${CHECK_EVERY_SECONDS * cloud.timeFactor}`,
        `OnUnitInactiveSec=${60 * cloud.timeFactor}`,
        "AccuracySec=15",
      ],
      command: `${program} ${TEXT_FILES} ${CHECK_EVERY_SECONDS * cloud.timeFactor}`,
      work: [...own.map((each) => healthTask(target, each)), ...noticeTasks(target, services)],
    }),
  };
}
