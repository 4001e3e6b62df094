import { contradictions } from "./former";
import type { Candidate, Report } from "./rules";

/** The rules for the options of former.ts. */
export function checkFormer(candidate: Candidate, report: Report): void {
  const { former, settings } = candidate;
  for (const { path, what, fix } of contradictions(former, settings.config ?? {}))
    report(path, what, fix);
  checkGaleraTimes(candidate, report);
  checkTimeouts(candidate, report);
}

/** The limits that gcomm itself enforces at start: a database that refuses to start is found here instead. */
function checkGaleraTimes({ former: { "galera.evs": evs } }: Candidate, report: Report): void {
  if (!evs) {
    return;
  }
  const seconds = (option: keyof typeof evs): number => Number(evs[option].slice(2, -1));
  const atMost = (option: keyof typeof evs, limit: number, because: string): void => {
    if (seconds(option) > limit) {
      report(
        `galera.evs.${option}`,
        `${evs[option]} is more than ${because}`,
        `use PT${Number(limit.toFixed(3))}S or less`,
      );
    }
  };
  for (const option of ["keepalivePeriod", "suspectTimeout", "inactiveTimeout"] as const) {
    if (seconds(option) < 0.1) {
      report(
        `galera.evs.${option}`,
        `${evs[option]} is less than Galera accepts`,
        "use PT0.1S or more",
      );
      return;
    }
  }
  if (seconds("suspectTimeout") >= seconds("inactiveTimeout")) {
    report(
      "galera.evs.suspectTimeout",
      `${evs.suspectTimeout} is not less than inactiveTimeout ${evs.inactiveTimeout}`,
      "use less",
    );
    return;
  }
  atMost(
    "keepalivePeriod",
    seconds("suspectTimeout") / 3,
    `a third of suspectTimeout ${evs.suspectTimeout}`,
  );
  atMost(
    "inactiveCheckPeriod",
    seconds("suspectTimeout") / 2,
    `half of suspectTimeout ${evs.suspectTimeout}`,
  );
  atMost("installTimeout", seconds("inactiveTimeout"), `inactiveTimeout ${evs.inactiveTimeout}`);
  if (seconds("installTimeout") < 2 * seconds("keepalivePeriod")) {
    report(
      "galera.evs.installTimeout",
      `${evs.installTimeout} is less than twice keepalivePeriod ${evs.keepalivePeriod}`,
      `use PT${2 * seconds("keepalivePeriod")}S or more`,
    );
  }
}

const UNITS: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 };

/** Milliseconds of a duration as HAProxy writes it. */
function milliseconds(duration: string): number {
  const [, amount, unit] = /^(\d+)(\D+)$/.exec(duration) ?? [];
  return Number(amount) * (UNITS[unit ?? ""] ?? NaN);
}

function checkTimeouts({ settings: { haproxy }, former }: Candidate, report: Report): void {
  const {
    "haproxy.checkTimeout": check,
    "haproxy.connectTimeout": connect,
    "haproxy.databaseTimeout": idle = "1h",
    "database.recycleSeconds": recycle = 600,
  } = former;
  if (check && milliseconds(check) < 2000) {
    report(
      "haproxy.checkTimeout",
      `${check} is too short: HAProxy would take healthy but busy servers out`,
      "use 2s or more",
    );
  }
  if (connect && haproxy && milliseconds(connect) > milliseconds(haproxy.serverTimeout)) {
    report(
      "haproxy.connectTimeout",
      `${connect} is more than serverTimeout ${haproxy.serverTimeout}`,
      "use less than serverTimeout",
    );
  }
  if (recycle * 1000 >= milliseconds(idle)) {
    report(
      "database.recycleSeconds",
      `${recycle} is not less than haproxy.databaseTimeout ${idle}, so HAProxy would close connections that services still use`,
      "remove both options",
    );
  }
}
