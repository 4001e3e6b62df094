import { type CheckResult, type Difference, isRunnerFailure } from "../../../components/access/ssh";
import type { PlannedStep } from "./steps";

/** Asking the hosts, and what they say. */

export interface Finding {
  /** `cloud` for what is in the cloud's API. */
  readonly host: string;
  readonly step: string;
  /** Besides those of hosts: another answer than the program went on with, a resource of the cloud's API, or a file of `host network`. */
  readonly kind: Difference["kind"] | "answer" | "network" | "resource";
  /** A path, a service, a property. */
  readonly what: string;
  readonly found: string;
  /** The repair gives it a new id, so what refers to it is repaired too. */
  readonly recreated?: true;
}

export interface HostScan {
  readonly host: string;
  readonly steps: number;
  readonly findings: readonly Finding[];
  /** Why the host, or a part of its steps, was not asked. */
  readonly error?: string;
  readonly seconds: number;
}

type Ask = (host: string, documents: readonly unknown[]) => Promise<CheckResult[]>;

/** Adds to what was found how long it took, or why nothing could be asked. */
export async function timed(
  host: string,
  steps: number,
  look: () => Promise<Pick<HostScan, "findings" | "error">>,
): Promise<HostScan> {
  const started = Date.now();
  const found = await look().catch((error: unknown) => ({
    findings: [],
    error: error instanceof Error ? error.message : String(error),
  }));
  return { host, steps, seconds: (Date.now() - started) / 1000, ...found };
}

/**
 * Check every step of one host. A health check that fails runs again, alone: it may only have been slow because of the
 * others.
 */
export async function scanHost(
  host: string,
  steps: readonly PlannedStep[],
  ask: Ask,
): Promise<HostScan> {
  const look = async (at: readonly PlannedStep[]): Promise<Map<string, Finding[]>> => {
    const results = await ask(
      host,
      at.map((step) => step.document),
    );
    return new Map(at.map((step, i) => [step.name, findingsOf(step, results[i])]));
  };
  return timed(host, steps.length, async () => {
    try {
      const found = await look(steps);
      const doubtful = steps.filter((step) => found.get(step.name)?.some(isDoubtful));
      const again = doubtful.length ? await look(doubtful) : new Map<string, Finding[]>();
      return { findings: [...found].flatMap(([name, all]) => again.get(name) ?? all) };
    } catch (error) {
      const step = `base-runner-${host}`;
      if (!isRunnerFailure(error) || !steps.some(({ name }) => name === step)) throw error;
      const found = `it does not answer: ${error.message}`;
      return {
        findings: [{ host, step, kind: "state", what: "runner", found }],
        error:
          "the runner is broken, so nothing else was checked. `drift --repair` installs it again",
      };
    }
  });
}

function isDoubtful({ kind }: Finding): boolean {
  return kind === "health" || kind === "error" || kind === "answer";
}

/** What a host said of a step, and what it did not say any more. */
export function findingsOf(step: PlannedStep, result: CheckResult | undefined): Finding[] {
  const at = { host: step.host, step: step.name };
  if (!result)
    return [{ ...at, kind: "error", what: step.name, found: "the host did not answer for it" }];
  const lost = step.answers.filter((answer) => answer && !result.facts.includes(answer));
  return [
    ...result.differences.map((difference): Finding => ({ ...at, ...difference })),
    ...lost.map((answer): Finding => {
      const what = answer.split(" ", 1)[0] ?? answer;
      const now = result.facts.find((fact) => fact.startsWith(`${what} `));
      // No answer means that the service is down, not that its answer changed.
      const found = `expected ${answer}, got ${now ?? "no answer"}`;
      return now
        ? { ...at, kind: "answer", what, found, recreated: true }
        : { ...at, kind: "health", what, found };
    }),
  ];
}

export async function scanHosts(
  steps: readonly PlannedStep[],
  ask: Ask,
  done: (scan: HostScan) => void,
): Promise<HostScan[]> {
  const names = [...new Set(steps.map((step) => step.host))];
  return Promise.all(
    names.map(async (name) => {
      const own = steps.filter(({ host }) => host === name);
      const scan = await scanHost(name, own, ask);
      done(scan);
      return scan;
    }),
  );
}
