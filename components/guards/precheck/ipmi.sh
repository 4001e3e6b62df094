#!/bin/sh
# Asks one BMC for its power, GUID and serial numbers, on a controller or on the deploying machine.
#
#   ipmi.sh SECONDS RESEND CIPHER ADDRESS PORT USER    The password comes on standard input, and goes on by a pipe.

seconds=$1 resend=$2 cipher=$3 address=$4 port=$5 user=$6
read -r password

ask() {
  printf '%s\n' "$password" |
    timeout "$seconds" ipmitool -I lanplus -C "$cipher" -N "$resend" -H "$address" -p "$port" -U "$user" -f /dev/stdin "$@" 2>&1
}

ask chassis power status || exit
ask mc guid
ask fru print 0
