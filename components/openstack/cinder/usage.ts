import type { Measure } from "../../core/operations";

export const usage: readonly Measure[] = [
  {
    name: "volumeGiBHours",
    title: "volume GiB hours",
    // Cinder's temporary volumes, as for a migration, use no quota.
    query:
      "SELECT id, project_id, size, created_at, updated_at, deleted_at FROM cinder.volumes " +
      "WHERE launched_at IS NOT NULL AND use_quota AND (NOT deleted OR deleted_at >= @since)",
  },
];
