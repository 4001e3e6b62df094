# shellcheck shell=bash
# base, configure: the kernel runs with the settings of the plan's file, the firewall is loaded, and the host has its name.

settings=/etc/sysctl.d/90-openstack-ha.conf

# In check mode the file may not be there yet; that difference is noted already.
if [[ -e $settings ]]; then
  while IFS=' =' read -r key value; do
    [[ $key == [a-z]* ]] || continue
    found=$(sysctl -n "$key" 2>/dev/null || echo none)
    [[ $found == "$value" ]] || change "$key $found to $value" sysctl -qw "$key=$value"
  done <"$settings"
fi

# The rules as nft lists them are kept too, so that a change by hand is found.
firewall=openstack-ha-firewall.service
loaded=$STEP_STATE/firewall
rules() { { fingerprint /etc/openstack-ha/firewall.nft && nft --stateless list table inet openstack_ha; } 2>&1; }
load_firewall() {
  reload_units "$firewall"
  systemctl enable --quiet "$firewall"
  systemctl restart "$firewall" || fail "expected the firewall to load, got: $(unit_problem "$firewall")"
  rules >"$loaded"
}
[[ -e $loaded && $(<"$loaded") == "$(rules)" ]] || change "firewall" load_firewall

# A host keeps its capitals and its domain. The services get their name for it from the plan.
is_own_name() { [[ ${1,,}. == "$STEP_HOST".* ]]; }
write_name() { install -m 644 /dev/stdin /etc/hostname.new <<<"$STEP_HOST" && mv /etc/hostname.new /etc/hostname; }
is_own_name "$(grep -sm 1 '^[^#]' /etc/hostname)" || change /etc/hostname write_name
is_own_name "$(hostname)" || change "hostname $(hostname) to $STEP_HOST" hostname --file /etc/hostname

# A unit that has failed is for its own service's step to mend, which comes after this one.
checking || systemctl reset-failed

verified "$START_SECONDS"
