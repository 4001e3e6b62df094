# shellcheck shell=bash
# nova-compute, verify: its units run, Nova reports the service as up, and Placement knows the host. On a drained host: nothing runs,
# and Nova schedules no server there.

compute=$(param compute)

# nova_api: a token for the functions below.
nova_api() {
  keystone_token "$(param identity)" "$(param account)" "$(param account)" service || return 1
  printf 'header = "X-OpenStack-Nova-API-Version: 2.95"\n' >>"$STEP_DIR/token"
}

# record: Nova's record of this host's service; nothing if there is none.
record() { api "$compute/os-services?binary=nova-compute&host=$STEP_HOST" | jq -c '.services[0] // empty'; }

# hypervisor: state and id of this host in Nova; nothing if Nova doesn't know it. The pattern also matches longer names.
hypervisor() {
  api "$compute/os-hypervisors/detail?hypervisor_hostname_pattern=$STEP_HOST" |
    jq -r --arg host "$STEP_HOST" '.hypervisors[] | select(.service.host == $host) | "\(.state) \(.id)"' | head -n 1
}

running_servers() { virsh --quiet list --uuid; }

in_service() {
  local units state provider
  mapfile -t units < <(param units)
  units_active "${units[@]}" || return 1
  state=$(record | jq -r .state) || true
  [[ $state == up ]] || {
    echo "Nova reports $STEP_HOST as ${state:-unknown, or its API does not answer}"
    return 1
  }
  read -r state provider < <(hypervisor) || true
  [[ $state == up ]] || {
    echo "Nova has not mapped $STEP_HOST to a cell yet"
    return 1
  }
  state=$(api "$(param placement)/resource_providers?uuid=$provider" | jq -r '.resource_providers | length') || true
  [[ $state == 1 ]] || {
    echo "Placement does not know $STEP_HOST as $provider, so it gets no servers. Another host of its name may be left there: see nova-compute.log"
    return 1
  }
}

drained() {
  local units unit left state
  mapfile -t units < <(param units)
  for unit in "${units[@]}"; do
    ! systemctl is-active --quiet "$unit" || {
      echo "$unit runs on $STEP_HOST, which is drained"
      return 1
    }
  done
  { state=$(record) && left=$(running_servers); } || {
    echo "Nova's API or libvirt does not answer"
    return 1
  }
  # It may never have been known to Nova.
  [[ -z $state || $(jq -r .status <<<"$state") == disabled ]] || {
    echo "Nova schedules servers on $STEP_HOST, which is drained"
    return 1
  }
  [[ -z $left ]] || {
    echo "$(wc -l <<<"$left") servers run on $STEP_HOST, which is drained"
    return 1
  }
  echo drained
}

verify() {
  nova_api || return 1
  if [[ $(param state) == drained ]]; then drained; else in_service; fi
}
