#!/bin/sh
# Asks one BMC, on a controller or on the deploying machine. The password comes on standard input, and goes on by a pipe.
#
#   bmc.sh ipmi SECONDS RESEND CIPHER ADDRESS PORT USER    its power, GUID and serial numbers
#   bmc.sh certificate SECONDS URL                         what it shows to anybody. It gets no password
#   bmc.sh redfish SECONDS URL USER TRUST                  its system. TRUST is sha256//KEY, or certificates in PEM

ipmi() {
  resend=$1 cipher=$2 address=$3 port=$4 user=$5
  read -r password
  ask_ipmi chassis power status || return
  ask_ipmi mc guid
  ask_ipmi fru print 0
}

ask_ipmi() {
  printf '%s\n' "$password" |
    timeout "$seconds" ipmitool -I lanplus -C "$cipher" -N "$resend" -H "$address" -p "$port" -U "$user" -f /dev/stdin "$@"
}

# A company's proxy doesn't reach BMCs.
get() { curl --silent --show-error --noproxy '*' --max-time "$seconds" "$@"; }

certificate() { get --insecure --output /dev/null --write-out '%{certs}' "$1/redfish/v1/"; }

# The last of its systems, which is the one that fence_redfish switches.
redfish() {
  url=$1
  read -r password
  # In a file of curl's, both are special.
  login=$(printf %s:%s "$2" "$password" | sed 's/["\\]/\\&/g')
  case $3 in
    # With a pin, --insecure leaves out only the CA and the name.
    sha256//*) set -- --insecure --pinnedpubkey "$3" ;;
    *)
      authority=$(mktemp)
      trap 'rm "$authority"' EXIT
      printf %s "$3" >"$authority"
      set -- --cacert "$authority" --capath /nonexistent
      ;;
  esac
  systems=$(ask_redfish "$@" "$url/redfish/v1/Systems") || return
  ask_redfish "$@" "$url$(printf %s "$systems" | grep -o '/redfish/v1/Systems/[^"][^"]*' | tail -n 1)"
}

# iLO 4 redirects each path to one with a final slash. curl gives the password to no other host.
ask_redfish() { printf 'user = "%s"\n' "$login" | get --fail --location --max-redirs 3 --proto-redir =https --config - "$@"; }

verb=$1 seconds=$2
shift 2
case $verb in
  certificate) certificate "$@" ;;
  ipmi) ipmi "$@" ;;
  redfish) redfish "$@" ;;
esac 2>&1
