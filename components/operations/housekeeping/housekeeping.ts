import type { HostConfig } from "../../config";
import { noticeTasks } from "../../core/checks";
import { type Check, scriptFile } from "../../core/document";
import { jobFiles, jobFolder, timersOf } from "../../core/jobs";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { rotationFiles } from "./rotation";

const isController = ({ roles }: HostConfig): boolean => roles.includes("controller");

const check: Check = (_, host) => ({
  params: {
    timers: [...timersOf("usage", ...(isController(host) ? ["purge"] : [])), "logrotate.timer"],
  },
  verify: "lib/verify-timers.sh",
});

/** Keeps disks and databases from filling up. */
export const housekeeping: Service = {
  name: "housekeeping",
  layer: "operations",
  roles: ["controller", "compute", "network", "storage", "volume"],
  mode: "per host",
  manager: "systemd",
  why: "rotates logs, and notes how full things are. The controller with the internal VIP purges the databases",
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
      scripts: ["lib/notices.sh", "housekeeping/purge.sh"],
      params: { commands, days: cloud.housekeeping.keepDeletedDays, vip: cloud.vips.internal },
      timeout: 4 * 3600,
    },
  });
}
