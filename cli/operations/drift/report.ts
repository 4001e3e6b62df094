import { plural, table } from "../../../components/util/text";
import { summary } from "./plan";
import type { Finding, HostScan } from "./scan";

/** What a scan says to people, to programs, and to cron. */

/** All that was asked. */
export interface Scan {
  readonly stack: string;
  readonly hosts: readonly HostScan[];
  /** The cloud's API as if it were a host; not there if it was not asked. */
  readonly cloud?: HostScan;
  readonly seconds: number;
}

export const NONE = 0;
const DRIFT = 1;
const NOT_ASKED = 2;

/** 0: all is as it was applied; 1: something is not; 2: something could not be asked, whatever the rest is. */
export function exitCode(scan: Scan): number {
  if (parts(scan).some((each) => each.error !== undefined)) return NOT_ASKED;
  return findings(scan).length ? DRIFT : NONE;
}

export function findings(scan: Scan): Finding[] {
  return parts(scan).flatMap((each) => each.findings);
}

function parts({ hosts, cloud }: Scan): HostScan[] {
  return [...hosts, ...(cloud ? [cloud] : [])];
}

export function toJson(scan: Scan): string {
  const { stack, seconds } = scan;
  return JSON.stringify(
    {
      stack,
      seconds,
      exitCode: exitCode(scan),
      asked: parts(scan).map(({ host, steps, seconds: took, error }) => ({
        host,
        steps,
        seconds: took,
        ...(error === undefined ? {} : { error }),
      })),
      drift: findings(scan),
    },
    null,
    1,
  );
}

/** For people: a row a finding, the differences of files below, and one line that says it all. */
export function toText(scan: Scan): string {
  const all = findings(scan);
  const rows = all.map((each) => [each.host, each.step, summary(each)]);
  const lost = parts(scan).filter((each) => each.error !== undefined);
  return [
    ...(all.length ? [...table([["host", "step", "what differs"], ...rows]), ""] : []),
    ...all.filter(({ found }) => found.includes("\n")).flatMap((each) => [...diff(each), ""]),
    ...lost.map(({ host, error }) => `${host} check failed: ${error ?? ""}`),
    lastLine(scan),
  ].join("\n");
}

function diff({ step, found }: Finding): string[] {
  return [`${step}:`, ...found.split("\n").map((line) => `    ${line}`)];
}

function lastLine(scan: Scan): string {
  const asked = parts(scan);
  const steps = asked.reduce((sum, each) => sum + each.steps, 0);
  const drifted = new Set(findings(scan).map((each) => each.step)).size;
  const where = `${steps} steps and resources on ${plural(scan.hosts.length, "host")}${scan.cloud ? " and in the cloud" : ""}`;
  const unasked = asked.some((each) => each.error !== undefined) ? "; some were not checked" : "";
  const what = drifted === 0 ? `no drift in ${where}` : `${drifted} of ${where} drifted`;
  return `${what}${unasked} (${scan.seconds.toFixed(1)} s)`;
}
