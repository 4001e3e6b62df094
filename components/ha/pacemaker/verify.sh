# shellcheck shell=bash
# pacemaker, verify: this host is a clean member of a quorate cluster, fencing works,
# nothing has failed here, and the external network answers.

verify() {
  local found
  found=$(cluster_healthy) || {
    echo "$found"
    return 1
  }
  devices_answer && echo "$found"
}

# One file for each host, with its address, its agent and the agent's input.
FENCE_DEVICES=/etc/openstack-ha/fence-devices

# Only exit code 1 means silence.
host_answers() { fping --quiet --retry=2 --backoff=1 "$1" || (($? != 1)); }

# device_problem FILE: prints what is wrong, or nothing.
device_problem() {
  local host=${1##*/} address agent said status=0
  read -r address agent < <(grep -v '^#' "$1")
  host_answers "$address" || return 0
  # `status` gives a check 60 s.
  said=$(grep '^[a-z_]*=' "$1" | timeout 50 "$agent" 2>&1) || status=$?
  ((status != 0)) && host_answers "$address" || return 0
  case $status in
    2) said="it reports power off, but the host runs" ;;
    124) said="no answer" ;;
    *) said=$(sed -n '/ERROR: /{s/.*ERROR: //p;q}' <<<"$said") ;;
  esac
  echo "fencing device of $host: ${said:-$agent ended with code $status}"
}

# The real agent has to report "on" for each other host that runs.
devices_answer() {
  local file problems count=0
  problems=$(
    for file in "$FENCE_DEVICES"/*; do
      [[ -e $file ]] || continue
      device_problem "$file" &
      # All controllers ask at once, and an SSH server takes ten logins at a time.
      ((++count < 2)) || wait -n
    done
    wait
  )
  [[ -z $problems ]] || {
    echo "${problems//$'\n'/; }"
    return 1
  }
}

# Seconds after which the cluster takes a lost controller for reset. 0 without SBD.
sbd_trusted_after() { crm_attribute --type crm_config --name stonith-watchdog-timeout --query --quiet --default 0 | tr -d s; }

sbd_armed() {
  units_active sbd.service || return 1
  [[ -n $(find "/proc/$(systemctl show --property MainPID --value sbd.service)/fd" -lname '/dev/watchdog*') ]] || {
    echo "SBD has not opened a watchdog device"
    return 1
  }
}

cluster_healthy() {
  local state sbd=""
  state=$(crm_mon --one-shot --output-as=xml 2>/dev/null) || {
    echo "Pacemaker does not answer on $STEP_HOST"
    return 1
  }
  units_active openstack-ha-external.service || return 1
  if [[ $(sbd_trusted_after) == [1-9]* ]]; then
    sbd_armed || return 1
    sbd=", SBD"
  fi
  # It prints one element a line.
  awk -v host="$STEP_HOST" -v sbd="$sbd" '
    function value(name) { return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : "" }
    function problem(text) { problems = problems (problems ? "; " : "") text }
    /<current_dc / {
      coordinator = value("name") == host ? ", coordinator" : ""
      if (value("with_quorum") != "true") problem("no quorum")
    }
    /<node .* online=/ {
      name = value("name")
      nodes[++all] = name
      if (value("online") == "true") online++
      if (name == host) clean = value("online") == "true" && value("unclean") != "true" && value("pending") != "true"
      if (value("standby") == "true") problem(name " is in standby")
      if (value("maintenance") == "true") problem(name " is in maintenance")
    }
    /<resource / {
      id = value("id")
      if (value("active") == "true" && value("failed") != "true") running[id]
    }
    /<node .* cached=/ && id ~ /^vip-/ && value("name") == host { vips = vips ", " id }
    /<node name=/ { node = value("name") }
    /<attribute name="external-network"/ && node == host { problem("external network: " value("value")) }
    /<failure / && value("node") == host { problem("failed: " value("op_key")) }
    END {
      if (!clean) problem(host " is not a clean member")
      for (i = 1; all > 1 && !sbd && i <= all; i++) if (!("fence-" nodes[i] in running)) problem("fencing device of " nodes[i] " does not run")
      print problems ? problems : online " of " all " online" sbd coordinator vips
      exit problems != ""
    }' <<<"$state"
}
