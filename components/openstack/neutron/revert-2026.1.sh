# shellcheck shell=bash
# neutron, revert: 2026.1 puts a prefix before the router's name in each router port. 2025.1 can't remove such a port.

revert() {
  local northbound=(ovn-nbctl --no-leader-only --timeout 300)
  "${northbound[@]}" --format json --columns _uuid,external_ids list Logical_Router_Port |
    jq -r '.data[] | .[0][1] as $port | .[1][1][] | select(.[0] == "neutron:router_name" and (.[1] | startswith("neutron-"))) |
      "--", "--if-exists", "set", "Logical_Router_Port", $port, "external_ids:\"neutron:router_name\"=\"\(.[1][8:])\""' |
    xargs --no-run-if-empty --delimiter '\n' --max-args 600 "${northbound[@]}"
}
