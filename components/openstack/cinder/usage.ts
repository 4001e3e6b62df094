import type { Measure } from "../../core/operations";

/** Cinder sets no `launched_at` for a volume from a group. That one counts from when it is first seen working, whatever follows. */
const WORKED =
  "(launched_at IS NOT NULL OR status NOT RLIKE 'creating|downloading|managing|restoring|delet|^error$' OR EXISTS (" +
  "SELECT 1 FROM openstack_ha.usage_periods WHERE measure = 'volumeGiBHours' AND resource = CONVERT(volumes.id USING ascii)))";

export const usage: readonly Measure[] = [
  {
    name: "volumeGiBHours",
    title: "volume GiB hours",
    // Cinder's temporary volumes, as for a migration, use no quota.
    query:
      "SELECT id, project_id, size, created_at, updated_at, deleted_at FROM cinder.volumes " +
      `WHERE ${WORKED} AND use_quota AND (NOT deleted OR deleted_at >= @since)`,
  },
];
