# shellcheck shell=bash
# pacemaker, verify: this host is a clean member of a quorate cluster, every host has a running fencing device,
# nothing has failed here, and the external network answers.

verify() {
  local state
  state=$(crm_mon --one-shot --output-as=xml 2>/dev/null) || {
    echo "Pacemaker does not answer on $STEP_HOST"
    return 1
  }
  units_active openstack-ha-external.service || return 1
  # It prints one element a line.
  awk -v host="$STEP_HOST" '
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
      for (i = 1; all > 1 && i <= all; i++) if (!("fence-" nodes[i] in running)) problem("fencing device of " nodes[i] " does not run")
      print problems ? problems : online " of " all " online" coordinator vips
      exit problems != ""
    }' <<<"$state"
}
