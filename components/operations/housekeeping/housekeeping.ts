import type { Cloud, HostConfig } from "../../config";
import { hasCompute } from "../../core/catalogue";
import { noticeTasks } from "../../core/checks";
import { type Check, scriptFile } from "../../core/document";
import { jobFiles, jobFolder, timersOf } from "../../core/jobs";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { METER, meteringJob, meterParams } from "./metering";
import { rotationFiles } from "./rotation";

const isController = ({ roles }: HostConfig): boolean => roles.includes("controller");

const meters = (cloud: Cloud, host: HostConfig): boolean => isController(host) && hasCompute(cloud);

const check: Check = (cloud, host) => ({
  params: {
    timers: [
      // The newest comes first: a host without that one has yet to get an `up`.
      ...(meters(cloud, host) ? timersOf("metering") : []),
      ...timersOf("usage", ...(isController(host) ? ["purge"] : [])),
      "logrotate.timer",
    ],
  },
  verify: "lib/verify-timers.sh",
});

/** Keeps disks and databases from filling up. */
export const housekeeping: Service = {
  name: "housekeeping",
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume", "witness"],
  mode: "per host",
  manager: "systemd",
  why: "rotates logs, and notes how full things are. The controller with the internal VIP records usage, and purges the databases",
  whenItDies: "the next run does the work",
  health: "its timers run",
  memoryMiB: 0,
  packages: ["logrotate"],
  ports: [],
  impacts: [],
  check,
  stages: {
    configure: {
      content: (target) => ({
        files: {
          ...rotationFiles(target),
          ...usageJob(target),
          ...(isController(target.host) && purgeJob(target)),
          ...(meters(target.cloud, target.host) && meteringJob(target)),
        },
      }),
    },
    start: {
      content: ({ cloud, host }) => ({ ...check(cloud, host), script: "lib/start-timers.sh" }),
    },
  },
};

function usageJob(target: Target): ServiceFiles {
  const command = `${jobFolder("usage")}/run`;
  return {
    [command]: { content: scriptFile("housekeeping/usage.sh"), mode: "0755" },
    ...jobFiles(target, {
      name: "usage",
      description: "Note how full things are",
      when: ["OnActiveSec=1h", "OnUnitInactiveSec=1h"],
      command,
      work: noticeTasks(target, target.services),
    }),
  };
}

function purgeJob(target: Target): ServiceFiles {
  const { cloud, services } = target;
  const commands = services
    .flatMap(({ operations }) => operations?.purge ?? [])
    .map(({ account, command, fine = 0 }) => `${account} ${fine} ${command}`);
  return jobFiles(target, {
    name: "purge",
    description: "Remove deleted rows and ended sessions from the databases",
    when: ["OnCalendar=02:40"],
    work: {
      service: "housekeeping-job",
      stage: "purge",
      scripts: ["lib/notices.sh", METER, "housekeeping/purge.sh"],
      params: {
        ...meterParams(services),
        commands,
        days: cloud.housekeeping.keepDeletedDays,
        vip: cloud.vips.internal,
      },
      timeout: 4 * 3600,
    },
  });
}
