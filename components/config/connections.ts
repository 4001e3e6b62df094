import { type Catalogue, serviceBlocks } from "./catalogue";
import { hasCompute } from "./layout";
import type { Candidate, Report } from "./rules";
import type { Settings } from "./schema";

/** Connections kept for replication, the health check and a person in trouble. */
const SPARE_CONNECTIONS = 20;
/** The former default of `database.poolOverflow`. Stacks were sized for it, so a shortage beyond it is only a warning. */
const USUAL_OVERFLOW = 10;

/** All services write through one member of the database: it has to take all their connections. */
export function checkConnections(candidate: Candidate, report: Report, warn: Report): void {
  const { catalogue, hosts, allHosts } = candidate;
  const used = [
    ...Object.entries(serviceBlocks(catalogue)).flatMap(([name, block]) =>
      block.def.type === "optional" ? [] : name,
    ),
    "services",
    "workers",
  ] as (keyof Candidate["settings"])[];
  if (!allHosts || used.some((name) => !candidate.settings[name])) return;
  const settings = candidate.settings as Settings;
  const {
    database: { poolOverflow },
    galera: { maxConnections },
  } = settings;
  const controllers = hosts.filter(({ roles }) => roles.includes("controller")).length;
  const each = (overflow: number): number =>
    connections(catalogue, settings, hasCompute(hosts), overflow);
  const needed = (overflow: number): number => controllers * each(overflow) + SPARE_CONNECTIONS;
  if (needed(poolOverflow) <= maxConnections) return;
  const note = needed(Math.min(poolOverflow, USUAL_OVERFLOW)) > maxConnections ? report : warn;
  note(
    "galera.maxConnections",
    `${maxConnections} is too few for ${controllers} controllers whose services keep up to ${each(poolOverflow)} connections each`,
    `use ${needed(poolOverflow)} or more`,
  );
}

/** Of one controller. */
function connections(
  catalogue: Catalogue,
  settings: Settings,
  compute: boolean,
  overflow: number,
): number {
  const { database, workers } = settings;
  const limit = database.poolSize + overflow;
  const pools = {
    limit,
    api: workers.apiProcesses * Math.min(workers.apiThreads, limit),
    // Daemons work on few things at once: what they keep open is the pool without its overflow.
    daemon: workers.rpc * database.poolSize,
  };
  const named: readonly string[] = settings.services;
  return Object.entries(catalogue.options)
    .filter(([name]) => compute || name === "keystone")
    .filter(([name, each]) => !each.optional || named.includes(name))
    .reduce((sum, [, each]) => sum + (each.connections?.(pools, settings as never) ?? 0), 0);
}
