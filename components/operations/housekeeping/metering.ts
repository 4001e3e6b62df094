import { jobFiles, type Task } from "../../core/jobs";
import type { Measure } from "../../core/operations";
import type { Service, ServiceFiles, Target } from "../../core/service";

/** The records behind `./cloud usage` (docs/decisions/0069). */

export const METER = "housekeeping/meter.sh";
/** Not the purge's lock on the host, which it can hold for hours. */
const TASK = { service: "housekeeping-metering", timeout: 600 } as const;

export const measuresOf = (services: readonly Service[]): Measure[] =>
  services.flatMap(({ operations }) => operations?.usage ?? []);

/** What METER needs. */
export const meterParams = (services: readonly Service[]): { measures: string[] } => ({
  measures: measuresOf(services).map(({ name, query }) => `${name} ${query}`),
});

export function meteringJob(target: Target): ServiceFiles {
  const { cloud, services } = target;
  const metered = services.filter(({ operations }) => operations?.usage).map(({ name }) => name);
  return jobFiles(target, {
    name: "metering",
    description: "Record what each project uses",
    when: ["OnCalendar=minutely", "AccuracySec=5s"],
    // Or systemd writes three lines a minute.
    options: [
      "LogLevelMax=notice",
      "SyslogLevel=notice",
      "StandardOutput=null",
      "StandardError=journal",
    ],
    work: {
      ...TASK,
      stage: "record",
      scripts: ["lib/notices.sh", METER, "housekeeping/meter-job.sh"],
      params: { ...meterParams(services), metered, vip: cloud.vips.internal },
    },
  });
}

export function reportTask(services: readonly Service[], from: Date, to: Date): Task {
  const forSql = (time: Date): string => time.toISOString().slice(0, 19);
  return {
    ...TASK,
    stage: "report",
    scripts: [METER, "housekeeping/report.sh"],
    params: { ...meterParams(services), from: forSql(from), to: forSql(to) },
  };
}
