import type { Cloud } from "../../config";
import { isLarge, leastShare, sizedOptions } from "../../config/controller-size";
import type { Finding, KeyOf, Known } from "./judge";

/** The kernel and the firmware keep some of the memory that a server is sold with. */
const TOLERANCE = 0.9;

/** Compares `controllerSize` with the controllers. Pure. */
export function judgeSize(
  { controllerSize: given, workers }: Cloud,
  known: readonly Known[],
  keyOf: KeyOf,
): Finding[] {
  const hosts = known
    .filter(({ host }) => host.roles.includes("controller"))
    .map(({ facts, host }) => ({
      ...host,
      cpus: facts.processors ?? 1,
      memoryGiB: Math.round(facts.memoryMiB / 1024),
    }));
  if (hosts.length === 0) return [];
  const size = leastShare(hosts);
  const common = {
    check: "memory",
    key: keyOf("controllerSize"),
    fix: `set it to {cpus: ${size.cpus}, memoryGiB: ${size.memoryGiB}}`,
  };
  if (given)
    return hosts
      .filter(({ memoryGiB }) => memoryGiB < TOLERANCE * given.memoryGiB)
      .map(({ memoryGiB, name }) => ({
        ...common,
        host: name,
        level: "error",
        found: `expected ${given.memoryGiB} GiB of memory, got ${memoryGiB}`,
      }));
  // An operator who has raised the workers has chosen the others, too.
  const isUnsized = workers.apiProcesses <= 2 && isLarge(size);
  const found = `each API has ${workers.apiProcesses} processes on a controller, which has room for ${sizedOptions(size, 1)["workers.apiProcesses"]!}`;
  return isUnsized ? [{ ...common, level: "warning", found }] : [];
}
