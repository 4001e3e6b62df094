# shellcheck shell=bash
# ovn, start: only a controller reaches the southbound database outside the port for chassis, or answers it as a member.

trust=$(param trust)

# The controllers' CAs for all purposes, and the others only for clients.
planned_trust() {
  local controllers rest pem='(-----BEGIN[^-]*-----[^-]*-----END[^-]*-----)(.*)'
  controllers=$(<"$(param trust_controllers)")
  rest=$(<"$(param trust_hosts)")
  echo "$controllers"
  while [[ $rest =~ $pem ]]; do
    rest=${BASH_REMATCH[2]}
    [[ $controllers == *"${BASH_REMATCH[1]}"* ]] || openssl x509 -addtrust clientAuth -addreject serverAuth <<<"${BASH_REMATCH[1]}" || return
  done
}
write_trust() { install -m 644 /dev/stdin "$trust.new" <<<"$1" && mv "$trust.new" "$trust"; }
planned=$(planned_trust) || fail "expected the hosts' CAs in $(param trust_hosts), got an error from openssl. Fix: see the log"
[[ -e $trust && $(<"$trust") == "$planned" ]] || change "$trust" write_trust "$planned"

gate_state() { { fingerprint "$(param gate_rules)" && nft list table ip openstack_ha_ovn; } 2>&1; }
load_gate() {
  nft --file "$(param gate_rules)" || fail "expected nft to load $(param gate_rules), got an error. Fix: run modprobe nft_tproxy"
  gate_state | write_state ovn-gate
}
[[ -e $STEP_STATE/ovn-gate && $(<"$STEP_STATE/ovn-gate") == "$(gate_state)" ]] || change "the gate to the southbound database" load_gate
