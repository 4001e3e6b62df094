# shellcheck shell=bash disable=SC2154
# acme: the controller with the internal VIP orders a certificate when half of the present one's time has passed.

# Between two orders, whatever their result. Let's Encrypt allows five failures in an hour.
PAUSE_SECONDS=3600

note() { retry_transient_sql sql "UPDATE openstack_ha.acme SET $1"; }
as_sql() { echo "FROM_BASE64('$(base64 -w 0)')"; }

# The first certificate comes from ./cloud certificate renew, because clients have to trust its CA before they meet it.
is_stand_in() { [[ $(openssl x509 -in "$1" -noout -subject_hash) == "$(openssl x509 -in "$1" -noout -issuer_hash)" ]]; }

# order FOLDER: lego saves the certificate there. HAProxy answers the CA's question by itself.
order() {
  local server keys variable name dns authority
  server=$(param directory) dns=$(param dns) authority=$(param authority)
  server=${server#https://} server=${server%%/*}
  keys=$1/accounts/${server/:/_}/$(param email)/keys
  mkdir -p "$keys"
  openssl ec -in "$(secret_file acme-key)" -out "$keys/$(param email).key"
  openssl req -new -key "$stacks" -subj "/CN=$(param name)" -addext "subjectAltName=DNS:$(param name)" -out "$1/request"
  while read -r variable name; do export "$variable=$(secret "$name")"; done < <(param variables)
  cat /etc/ssl/certs/ca-certificates.crt ${authority:+"$authority"} >"$1/trusted"
  local proof=(--http "--http.webroot=$1")
  [[ -z $dns ]] || proof=("--dns=$dns")
  LEGO_CA_CERTIFICATES=$1/trusted timeout 900 lego "--path=$1" "--server=$(param directory)" "--email=$(param email)" --accept-tos \
    "--csr=$1/request" "${proof[@]}" run
}

# without_secrets: the runner masks them in its log, but not in the database.
without_secrets() {
  local text name
  text=$(cat)
  while read -r _ name; do text=${text//"$(secret "$name")"/<secret>}; done < <(param variables)
  echo "$text"
}

renew() {
  local work=$STEP_DIR/lego new error
  new=$work/certificates/$(param name).crt
  note "tried = $EPOCHSECONDS"
  # In the background, because `set -e` doesn't count in a condition.
  (order "$work") &>"$STEP_DIR/log" &
  if ! wait $!; then
    error=$(grep . "$STEP_DIR/log" | tail -n 1 | without_secrets)
  elif ! is_usable "$new" 2>>"$STEP_DIR/log"; then
    error="the new one is from a CA that tls.authority doesn't name, or that this host doesn't trust"
  else
    note "certificate = $(as_sql <"$new"), error = ''"
    changed "renewed the public certificate"
    return
  fi
  cat "$STEP_DIR/log"
  # A notice reports it. The job goes on, because this host may still lack the last one.
  note "error = $(printf 'on %s: %s' "$STEP_HOST" "${error:0:400}" | as_sql)"
  changed "no new certificate"
}

[[ -n $(ip -brief address show to "$(param vip)") ]] || exit 0
# The check of MariaDB reports a database that doesn't answer.
candidate=$(renewed) || exit 0
present=$(newest "$candidate" "$served")
# A restored database has an older one.
[[ $present != "$served" ]] || note "certificate = $(without_key "$served" | as_sql)"
start=$(time_of "$present" startdate)
life=$(($(time_of "$present" enddate) - start))
pause=$((life / 12 < PAUSE_SECONDS ? life / 12 : PAUSE_SECONDS))
if is_stand_in "$present" || ((EPOCHSECONDS < start + life / 2)); then
  note "error = '' WHERE error != ''"
# A clock that was ahead has left a time in the future.
elif [[ $(sql "SELECT ABS($EPOCHSECONDS - tried) >= $pause FROM openstack_ha.acme") == 1 ]]; then
  renew
fi
