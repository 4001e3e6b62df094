# shellcheck shell=bash
# Looking for equal pages takes a fifth of a core. Slow it down when it finds little, and speed it up when new processes take memory.

KSM=/sys/kernel/mm/ksm
# Pages that the kernel looks at every 20 ms.
FAST=500 SLOW=25
# A scan that merges under 64 MiB has found little. The kernel merges a page when it finds it unchanged in the next scan.
LITTLE_PAGES=16384 QUIET_SCANS=2
TAKEN_KIB=$((512 * 1024))

scans=0 sharing=0 quiet=0 least=0
while sleep 20; do
  while read -r name kib _; do [[ $name != AnonPages: ]] || used=$kib; done </proc/meminfo
  if (($(<"$KSM/pages_to_scan") == SLOW)); then
    ((least > 0 && least < used)) || least=$used
    ((used - least < TAKEN_KIB)) || echo "$FAST" >"$KSM/pages_to_scan"
  elif (($(<"$KSM/full_scans") != scans)); then
    if (($(<"$KSM/pages_sharing") - sharing < LITTLE_PAGES)); then quiet=$((quiet + 1)); else quiet=0; fi
    scans=$(<"$KSM/full_scans") sharing=$(<"$KSM/pages_sharing")
    if ((quiet > QUIET_SCANS)); then
      echo "$SLOW" >"$KSM/pages_to_scan"
      quiet=0 least=$used
    fi
  fi
done
