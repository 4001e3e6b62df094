import { availableParallelism } from "node:os";
import { setTimeout } from "node:timers/promises";
import { servicesOf } from "../core/catalogue";
import type { Service } from "../core/service";
import { CHECK_SECONDS, healthTask } from "../core/checks";
import { taskDocument } from "../core/jobs";
import { type Cloud, type HostConfig, presentHosts } from "../config";
import { checkOnHost, isUnreached } from "../access/ssh";
import { clockOffsets, wrongClocks } from "./clocks";

/**
 * The health of every service on every host, asked all at once and changing nothing: by the checks that the last step of each
 * service ends with (verify.sh of each service).
 */

const REPEAT_SECONDS = 2;
const SLOW_SECONDS = 5;

export interface Health {
  readonly service: string;
  readonly host: string;
  readonly ok: boolean;
  /** What is wrong, or details of a healthy service. */
  readonly detail: string;
  /** Its host doesn't answer. */
  readonly isDown?: true;
}

/**
 * Ask until all are healthy, at most so many seconds. In between, only failed checks are repeated: all would keep a lab busy. The result
 * is always from one round of all checks.
 * @param print Gets a line whenever other checks fail than before.
 */
export async function healthWithin(
  cloud: Cloud,
  seconds: number,
  print?: (line: string) => void,
  isWanted?: Parameters<typeof cloudHealth>[1],
): Promise<Health[]> {
  const start = Date.now();
  const hasTime = (): boolean => Date.now() < start + 1000 * seconds;
  let printed = "";
  for (;;) {
    const health = await cloudHealth(cloud, isWanted);
    let failed = health.filter(({ ok }) => !ok);
    if (failed.length === 0 || !hasTime()) return health;
    while (failed.length > 0 && hasTime()) {
      const awaited = byHost(failed);
      if (awaited !== printed)
        print?.(`  ${Math.round((Date.now() - start) / 1000)} s: waiting for ${awaited}`);
      printed = awaited;
      await setTimeout(REPEAT_SECONDS * 1000);
      const again = await cloudHealth(cloud, ({ host, service }) =>
        failed.some((each) => each.host === host && each.service === service),
      );
      failed = again.filter(({ ok }) => !ok);
    }
  }
}

/** `ctl1 (ceph), ctl2 (19 checks)` */
function byHost(checks: readonly Health[]): string {
  return [...new Set(checks.map(({ host }) => host))]
    .map((name) => {
      const services = checks.filter(({ host }) => host === name).map(({ service }) => service);
      return `${name} (${services.length > 4 ? `${services.length} checks` : services.join(", ")})`;
    })
    .join(", ");
}

/** Every service of every host that is not absent, or those that are wanted. */
export async function cloudHealth(
  cloud: Cloud,
  isWanted: (check: Pick<Health, "host" | "service">) => boolean = () => true,
): Promise<Health[]> {
  const inTurn = staggered(cloud);
  const asked = presentHosts(cloud.hosts).map(async (host) => {
    const entries = servicesOf(cloud, host).filter(({ name }) =>
      isWanted({ host: host.name, service: name }),
    );
    return entries.length > 0 ? inTurn(() => hostHealth(cloud, host, entries)) : [];
  });
  const health = (await Promise.all(asked)).flat();
  const hasClock = ({ ok, service }: Health): boolean => ok && service === "base";
  if (!health.some(hasClock)) return health;
  // The controllers' clocks are what a few hosts are compared with.
  const checked = new Set(health.map(({ host }) => host));
  const hosts = cloud.hosts.filter(
    ({ name, roles }) => checked.has(name) || roles.includes("controller"),
  );
  const clocks = wrongClocks(await clockOffsets({ ...cloud, hosts }));
  return health.map((each) => {
    const detail = hasClock(each) ? clocks.get(each.host) : undefined;
    return detail === undefined ? each : { ...each, ok: false, detail };
  });
}

/**
 * A lab's hosts share this machine's processors. On a small one, all their checks at once would keep users' requests waiting for seconds.
 * So a host begins when the one before has ended, or is slow.
 */
function staggered({ backend }: Cloud): <T>(ask: () => Promise<T>) => Promise<T> {
  if (backend !== "lab" || availableParallelism() > 4) return (ask) => ask();
  let turn: Promise<unknown> = Promise.resolve();
  return (ask) => {
    const answer = turn.then(ask);
    turn = turn.then(() =>
      Promise.race([
        Promise.allSettled([answer]),
        setTimeout(1000 * SLOW_SECONDS, 0, { ref: false }),
      ]),
    );
    return answer;
  };
}

async function hostHealth(
  cloud: Cloud,
  host: HostConfig,
  entries: readonly Service[],
): Promise<Health[]> {
  const where = { cloud, host };
  const documents = entries.map((entry) => taskDocument(where, healthTask(where, entry)));
  try {
    const results = await checkOnHost(cloud.stack, host, documents, CHECK_SECONDS + 10);
    return results.map((result) => ({
      service: result.service,
      host: host.name,
      ok: result.differences.length === 0,
      detail: (result.differences.length
        ? result.differences.map((d) => d.found)
        : result.facts
      ).join("; "),
    }));
  } catch (error) {
    const detail = error instanceof Error ? error.message : String(error);
    const failed = {
      host: host.name,
      ok: false,
      detail,
      ...(isUnreached(error) && { isDown: true as const }),
    };
    return entries.map((entry) => ({ service: entry.name, ...failed }));
  }
}

/** What is wrong, for an error message. */
export function problems(health: readonly Health[]): string[] {
  return health
    .filter(({ ok }) => !ok)
    .map(({ detail, host, service }) => `${host} ${service}: ${detail}`);
}
