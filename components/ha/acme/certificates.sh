# shellcheck shell=bash
# acme: which certificate HAProxy gets. All have the key of the stack's, so only the certificate travels between the controllers.

served=$(param served) stacks=$(param stacks)

# time_of FILE startdate|enddate: in seconds since 1970.
time_of() { date --date "$(openssl x509 -in "$1" -noout "-$2" | cut -d = -f 2)" +%s; }

# is_usable FILE: it is for the stack's key and name, and from a CA that the cloud's clients trust. A wrong clock must not bring back
# an older one, so the time doesn't count.
is_usable() {
  local authority
  authority=$(param authority)
  [[ -s $1 && $(openssl x509 -in "$1" -noout -pubkey) == "$(openssl pkey -in "$stacks" -pubout)" ]] &&
    openssl verify -no_check_time -verify_hostname "$(param name)" \
      ${authority:+-partial_chain -no-CApath -no-CAstore -CAfile "$authority"} -untrusted "$1" "$1" >/dev/null
}

# newest FILE...: of the stack's and the usable ones, that which was issued last. It may end first, if lifetimes have become shorter.
newest() {
  local file found=$stacks
  for file; do
    if is_usable "$file" 2>/dev/null && (($(time_of "$file" startdate) > $(time_of "$found" startdate))); then found=$file; fi
  done
  echo "$found"
}

without_key() { sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' "$1"; }

# serve_newest REPLACE [FILE]: HAProxy's file has the newest certificate. The lock keeps the job and a step apart.
serve_newest() {
  flock 9
  { without_key "$(newest "$served" "${@:2}")" && openssl pkey -in "$stacks"; } >"$STEP_DIR/served"
  cmp -s "$STEP_DIR/served" "$served" || change "public certificate" "$1"
} 9<"${stacks%/*}"

replace_served() {
  install -m 600 "$STEP_DIR/served" "$served.new"
  sync "$served.new"
  mv "$served.new" "$served"
}

# renewed: prints the name of a file with the last certificate that a controller has got. It is empty if there is none.
renewed() {
  sql "SELECT certificate FROM openstack_ha.acme" --raw >"$STEP_DIR/renewed" && echo "$STEP_DIR/renewed"
}
