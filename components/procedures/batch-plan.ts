import type { Cloud, HostConfig } from "../config";

/** Which hosts change together. Pure. */

type Placed = Pick<HostConfig, "roles">;

export function batchSize({ batches, hosts }: Pick<Cloud, "batches" | "hosts">): number {
  const count = hosts.filter(({ roles }) => !roles.includes("controller")).length;
  return Math.max(1, Math.floor((batches.percent * count) / 100));
}

/** The first of these hosts. A single one is a compute host and nothing else, if there is one. No two gateways change together. */
export function nextBatch<T extends Placed>(hosts: readonly T[], size: number): T[] {
  const trial = hosts.find(({ roles }) => roles.join() === "compute");
  if (size === 1 && trial) return [trial];
  const gateway = hosts.find(({ roles }) => roles.includes("network"));
  return hosts.filter((host) => host === gateway || !host.roles.includes("network")).slice(0, size);
}

/** One host as a trial, then up to `size` at once. */
export function inBatches<T extends Placed>(hosts: readonly T[], size: number): T[][] {
  const batches: T[][] = [];
  for (let left = hosts; left.length > 0;) {
    const batch = nextBatch(left, batches.length === 0 ? 1 : size);
    batches.push(batch);
    left = left.filter((host) => !batch.includes(host));
  }
  return batches;
}
