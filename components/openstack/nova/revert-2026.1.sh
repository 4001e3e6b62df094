# shellcheck shell=bash
# nova, revert: 2025.1 doesn't start if all services are newer, and doesn't read a newer version of an image's properties.

revert() {
  local properties='"ImageMetaProps", "nova_object.namespace": "nova", "nova_object.version": '
  retry_transient_sql sql "UPDATE nova.services SET version = 68 WHERE version > 68;
    UPDATE nova_cell0.services SET version = 68 WHERE version > 68;
    UPDATE nova_api.request_specs SET spec = REPLACE(spec, '$properties\"1.42\"', '$properties\"1.39\"')"
}
