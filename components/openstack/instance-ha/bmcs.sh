# shellcheck shell=bash
# instance-ha, every ten minutes: notes the compute hosts that it could not switch off.

conf=$(param conf)

# ask HOST AGENT SECONDS: 0 is on, and 2 is off.
ask() {
  jq -r --arg host "$1" '.hosts[$host].fence.parameters + {action: "status"} | to_entries[] | "\(.key)=\(.value)"' "$conf" |
    command timeout "$3" "$2" &>/dev/null || (($? == 2)) || echo "$1"
}

silent() {
  local host agent seconds count=0
  while read -r host agent seconds; do
    ask "$host" "$agent" "$seconds" &
    # A hypervisor's SSH server takes ten logins at a time.
    ((++count % 5)) || wait
  done < <(jq -r '.hosts | to_entries[] | select(.value.fence) | "\(.key) \(.value.fence.agent) \(.value.fence.seconds)"' "$conf")
  wait
}

if has_vip; then silent; fi | sort | write_state silent-bmcs
