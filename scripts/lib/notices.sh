# shellcheck shell=bash
# What a service's notices.sh reports. Each line is `KIND<tab>TOPIC<tab>TEXT`, for `status` and for the metrics.

notice() { output "$1"$'\t'"$2"$'\t'"${3//[[:cntrl:]]/ }"; }

# attention TOPIC TEXT: a person has to act. The topic selects the alert.
attention() { notice attention "$@"; }
# repaired TEXT: the cloud has dealt with it.
repaired() { notice repaired - "$1"; }
# inform TEXT
inform() { notice info - "$1"; }
# metric SERIES VALUE: without the prefix openstack_ha_.
metric() { notice metric "$@"; }

# for_each COMMAND...: with each line of standard input as its last argument.
for_each() {
  local line
  while IFS= read -r line; do [[ -z $line ]] || "$@" "$line"; done
}

# has_vip: this controller reports what concerns the whole cloud.
has_vip() { [[ -n $(ip -brief address show to "$(param vip)") ]]; }

# last_day OPTION...: messages from the journal.
last_day() { journalctl --quiet --since -24h --output cat "$@"; }

# counted: equal lines once, with their number.
counted() { sort | uniq -c | sed -E 's/^ *1 //; t; s/^ *([0-9]+) (.*)/\2 (\1 times)/'; }

# capacity WHAT USED TOTAL FIX [PERCENT]: reports what is so full, 80 % by default, or will be full in two weeks. The job `usage` notes
# it each hour. The forecast takes the slower half of the last week, so that a single jump is no trend. `./cloud capacity` reads `room`.
capacity() {
  local ratio history=$STEP_STATE/usage
  (($3 > 0)) || return 0
  ratio=$(awk -v used="$2" -v all="$3" 'BEGIN { printf "%.6f", used / all }')
  notice usage "$1" "$ratio"
  [[ -e $history ]] || history=/dev/null
  WHAT=$1 FIX=$4 awk -F '\t' -v now="$EPOCHSECONDS" -v amounts="$2 $3" -v ratio="$ratio" -v limit="${5:-80}" '
    $2 == ENVIRON["WHAT"] { at[++n] = $1; was[n] = $3 }
    END {
      half = int(n / 2) + 1
      if (n > 2 && now - at[half] >= 21600 && at[half] - at[1] >= 21600) {
        pace = (was[half] - was[1]) / (at[half] - at[1])
        later = (ratio - was[half]) / (now - at[half])
        if (later < pace) pace = later
        days = pace > 0 ? int((1 - ratio) / pace / 86400) + 1 : 0
        if (days > 0 && days <= 14) soon = ", full within " (days == 1 ? "a day" : days " days")
      }
      printf "room\t%s\t%s %d\n", ENVIRON["WHAT"], amounts, days
      if (soon || 100 * ratio >= limit) printf "attention\tcapacity\t%s: %.0f %% used%s. Fix: %s\n", ENVIRON["WHAT"], 100 * ratio, soon, ENVIRON["FIX"]
    }' "$history" | while IFS=$'\t' read -ra fields; do notice "${fields[@]}"; done
}
