import { DEBIANS_RELEASE } from "../../config/release";
import { type Check, withParams } from "../../core/document";
import { type Job, jobFiles, jobFolder, scriptsOf, timersOf } from "../../core/jobs";
import { MANAGED } from "../../util/render";
import type { Service, ServiceFiles, Target } from "../../core/service";
import { ENVIRONMENTS } from "../../release/environment";
import { others } from "../../secrets/versions";
import { keyOf } from "../../shared/ceph-client/ceph-client";
import { operations } from "./operations";
import { CONTROL_PLANE, RELEASE_TAG, RESTIC, resticFiles } from "./repository";

const FOLDER = "/etc/openstack-ha/backup";
const TIMERS = timersOf("backup", "backup-check");
/** The first backup of a database of 100 GB takes about one hour. */
export const BACKUP_SECONDS = 4 * 3600;

const check: Check = () => ({ params: { timers: TIMERS }, verify: "lib/verify-timers.sh" });

/** mariadb-backup and restic. */
export const backup: Service = {
  name: "backup",
  layer: "operations",
  roles: ["controller"],
  rare: true,
  when: (cloud) => cloud.backup !== undefined,
  mode: "active/active",
  manager: "systemd",
  why: "backs up the control plane, and checks the result each night. A member of Galera that takes no writes does it",
  whenItDies: "another controller takes the next backup",
  health: "its timers run",
  memoryMiB: 0,
  // For the throw-away server, and restic's index.
  reserve: () => ({ memoryMiB: 512, cpus: 0 }),
  operations,
  inCeph: {
    application: "rbd",
    pools: [],
    capabilities: { mon: "allow r, allow service auth rx, allow service config-key r" },
  },
  packages: ["openssh-client", "restic"],
  ownUnits: TIMERS,
  ports: [],
  impacts: [],
  check,
  needs: ["mariadb"],
  stages: {
    configure: {
      content: (target) => ({
        directories: { [FOLDER]: { mode: "0700", purge: true } },
        files: {
          ...resticFiles(FOLDER, target.cloud.stack, target.cloud.backup!),
          [RESTIC]: {
            content: `#!/bin/sh\n${MANAGED}\nexec ${FOLDER}/run --retry-lock 10m --cache-dir /var/cache/restic "$@"\n`,
            mode: "0755",
          },
          ...(target.services.some(({ name }) => name === "ceph") && keyOf("backup", "root")),
          ...jobs(target),
        },
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), { repository: cloud.backup!.repository }),
        secrets: others(cloud, "backup"),
        script: ["backup/repository.sh", "backup/start.sh", "lib/start-timers.sh"],
      }),
    },
  },
};

function jobs(target: Target): ServiceFiles {
  const { everyHours, keepDays, keepWeeks } = target.cloud.backup!;
  const parts = target.services.flatMap(({ operations }) => operations?.backup ?? []);
  const scripts = parts.flatMap(({ script }) => script ?? []);
  // Both have one service, so the runner lets only one run at a time.
  const work = (stage: string): NonNullable<Job["work"]> => ({
    service: "backup-job",
    stage,
    scripts: ["backup/job.sh", `backup/${stage}.sh`],
    params: {
      debians_release: DEBIANS_RELEASE,
      environments: ENVIRONMENTS,
      file: CONTROL_PLANE,
      keep_days: keepDays,
      keep_weeks: keepWeeks,
      parts: scripts.map((name) => `${jobFolder("backup")}/${name}`),
      release_tag: RELEASE_TAG,
      tables: parts.flatMap(({ tables = [] }) => tables),
    },
    timeout: BACKUP_SECONDS,
  });
  return {
    ...scriptsOf("backup", scripts),
    ...jobFiles(target, {
      name: "backup",
      description: "Back up the control plane",
      when: [`OnCalendar=${everyHours < 24 ? `0/${everyHours}` : "0"}:10`],
      work: work("take"),
      // Also if the job was killed.
      options: ['ExecStopPost=-/usr/bin/mariadb --execute "SET GLOBAL wsrep_desync = OFF"'],
    }),
    ...jobFiles(target, {
      name: "backup-check",
      description: "Restore the newest backup into a throw-away server",
      when: ["OnCalendar=03:30"],
      work: work("check"),
    }),
  };
}
