# shellcheck shell=bash
# Looking for equal pages takes a fifth of a core. Slow it down when it finds little, until new processes take memory. Stop it while
# the machine is busy and has memory to spare, and during a failover.
#
#   pace.sh FILE    with the time at which a host last lost power

KSM=/sys/kernel/mm/ksm
# Pages that the kernel looks at every 20 ms.
FAST=500 SLOW=25
# A scan that merges under 64 MiB has found little. The kernel merges a page when it finds it unchanged in the next scan.
LITTLE_PAGES=16384 QUIET_SCANS=2
# A preview gives its memory back sooner.
TAKEN_KIB=$((512 * 1024)) KEPT_SECONDS=90
BUSY_PERCENT=85 SPARE_KIB=$((4 * 1024 * 1024))
# By then, the host is back. Only the last memory is worth a slower failover.
FAILOVER_SECONDS=600 LAST_KIB=$((1024 * 1024))
PAUSE=5 PROCESSORS=$(nproc)

scans=0 sharing=0 quiet=0 least=0 since=0 rested=0
while sleep "$PAUSE"; do
  while read -r name kib _; do
    case $name in
      AnonPages:) used=$kib ;;
      MemAvailable:) available=$kib ;;
    esac
  done </proc/meminfo
  # Hundredths of a second, of all processors together.
  read -r _ _ _ _ idle _ </proc/stat
  busy=$((100 - (idle - rested) / PAUSE / PROCESSORS)) rested=$idle

  if ((quiet > QUIET_SCANS)); then
    ((least < used)) || least=$used
    if ((used - least < TAKEN_KIB)); then since=$SECONDS; elif ((SECONDS - since > KEPT_SECONDS)); then quiet=0; fi
  elif (($(<"$KSM/full_scans") != scans)); then
    if (($(<"$KSM/pages_sharing") - sharing < LITTLE_PAGES)); then quiet=$((quiet + 1)); else quiet=0; fi
    scans=$(<"$KSM/full_scans") sharing=$(<"$KSM/pages_sharing") least=$used since=$SECONDS
  fi
  cut=$(<"$1") pages=$((quiet > QUIET_SCANS ? SLOW : FAST))
  if ((busy > BUSY_PERCENT && available > SPARE_KIB)); then pages=0; fi
  if ((EPOCHSECONDS - cut < FAILOVER_SECONDS && available > LAST_KIB)); then pages=0; fi
  echo "$pages" >"$KSM/pages_to_scan"
done
