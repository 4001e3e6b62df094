# shellcheck shell=bash
# haproxy, notices: certificates that end soon. For one with a short life, that is a share of it.

# judge START END WHAT
judge() {
  local life=$(($2 - $1)) left=$(($2 - EPOCHSECONDS)) text
  text="$3 is valid only until $(date --utc --date "@$2" +%F). Fix: renew it"
  if ((left < 14 * 86400 && 6 * left < life)); then
    attention expiry "$text"
  elif ((left < 30 * 86400 && 3 * left < life)); then
    attention certificate "$text"
  fi
}

time_of() { date --date "$(openssl x509 -in "$(param renewed)" -noout "-$1" | cut -d = -f 2)" +%s; }
[[ ! -e $(param renewed) ]] || judge "$(time_of startdate)" "$(time_of enddate)" "the public certificate on $STEP_HOST"

has_vip || exit 0
while read -r start end option; do judge "$start" "$end" "$option"; done < <(param certificates)
