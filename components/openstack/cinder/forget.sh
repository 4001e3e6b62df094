# shellcheck shell=bash
# cinder, depart: Cinder lists no daemon of the controller that has left. Its volumes belong to the cluster, and get the name of a member.

host=$(param host)
retry_transient_sql sql "USE cinder; START TRANSACTION;
  UPDATE services SET deleted = 1, deleted_at = UTC_TIMESTAMP() WHERE deleted = 0 AND SUBSTRING_INDEX(host, '@', 1) = '$host';
  UPDATE volumes v JOIN services s ON s.deleted = 0 AND s.cluster_name = SUBSTRING_INDEX(v.cluster_name, '#', 1)
    SET v.service_uuid = s.uuid, v.host = CONCAT(s.host, '#', SUBSTRING_INDEX(v.host, '#', -1))
    WHERE SUBSTRING_INDEX(v.host, '@', 1) = '$host';
  COMMIT"
