# shellcheck shell=bash
# restore, start: before Nova and Cinder start on this controller, no old record can cost data. ./cloud restore --repair corrects the rest.

# Cinder sets the size that a user asks for, if its record has less. That would cut a volume which has grown since the backup.
volume_sizes() {
  local pool options
  mapfile -t options < <(param rbd_options)
  for pool in $(param pools); do
    timeout 1800 rbd "${options[@]}" ls --long --format json "$pool" | jq -r '.[] | select(.snapshot == null) |
      (.size / pow(2; 30) | floor) as $size | .image | select(test("^volume-[0-9a-f-]{36}$")) | .[7:] as $id |
      "UPDATE cinder.volumes SET size = \($size) WHERE size < \($size) AND COALESCE(_name_id, id) = \"\($id)\";"'
  done
}

protect() {
  {
    volume_sizes
    # Since the backup, an owner may have detached a volume to keep it, and deleted its server. That server is back, and will be deleted again.
    echo "UPDATE nova.block_device_mapping SET delete_on_termination = 0 WHERE deleted = 0 AND volume_id IS NOT NULL;"
    # nova-compute would start this host's servers. One may have moved since, or passed a volume on, to a host that still runs it.
    [[ $(param others_have_servers) == false ]] || echo "UPDATE nova.instances SET power_state = 0 WHERE deleted = 0 AND host = '$STEP_HOST';"
  } >"$STEP_DIR/protect.sql"
  retry_transient_sql sql "$(<"$STEP_DIR/protect.sql")"
  touch "$STEP_STATE/restore/protected"
}

[[ $(param has_servers) == false || ! -d $STEP_STATE/restore || -e $STEP_STATE/restore/protected ]] || change "sizes and flags of volumes" protect
