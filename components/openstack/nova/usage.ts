import type { Measure } from "../../core/operations";

/** A server holds its flavor while it has a host: also when it is stopped, but not when it is shelved and offloaded. */
const held = (amount: string): string =>
  `SELECT uuid, project_id, IF(host IS NULL, 0, ${amount}), created_at, updated_at, deleted_at FROM nova.instances ` +
  "WHERE launched_at IS NOT NULL AND (deleted = 0 OR deleted_at >= @since)";

export const usage: readonly Measure[] = [
  { name: "vcpuHours", title: "vCPU hours", query: held("vcpus") },
  { name: "memoryGiBHours", title: "memory GiB hours", query: held("memory_mb / 1024e0") },
];
