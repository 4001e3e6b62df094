# shellcheck shell=bash
# systemd units: they run, and restart when a file that they read has changed.

# units_running "UNIT..." FILE...: enabled, active, and started since the last change of these files. A restart waits for the
# restart lock, then for `healthy` (the other hosts can do without this one), and ends when `ready` succeeds. The script may define
# these two functions.
units_running() {
  local units=$1 unit changed=() now
  shift
  units_up "$units" "$@"
  now=$(fingerprint "$@")
  for unit in $units; do
    if systemctl is-active --quiet "$unit" && needs_restart "$unit" "$now" "$@"; then changed+=("$unit"); fi
  done
  ((${#changed[@]} == 0)) ||
    change "restarted ${changed[*]}" with_restart_lock restart_units "${changed[*]}" "$@"
  checking || for unit in $units; do note_start "$unit" "$now" "$@"; done
}

# units_up "UNIT..." FILE...: enabled and active. Nothing restarts.
units_up() {
  local units=$1 unit state masked=() disabled=() stopped=()
  shift
  for unit in $units; do
    state=$(systemctl is-enabled "$unit" 2>/dev/null) || {
      disabled+=("$unit")
      [[ $state != masked* ]] || masked+=("$unit")
    }
    systemctl is-active --quiet "$unit" || stopped+=("$unit")
  done
  ((${#masked[@]} == 0)) || change "unmasked ${masked[*]}" systemctl unmask --quiet "${masked[@]}"
  ((${#disabled[@]} == 0)) || change "enabled ${disabled[*]}" enable_units "${disabled[@]}"
  ((${#stopped[@]} == 0)) || change "started ${stopped[*]}" start_units "${stopped[@]}"
  checking || for unit in "${stopped[@]}"; do note_start "$unit" "$(fingerprint "$@")" "$@"; done
}

# units_disabled UNIT...: Pacemaker or a later step starts them. Only the next boot reads the links, so systemd needs no reload.
units_disabled() {
  local unit
  for unit in "$@"; do
    if systemctl is-enabled --quiet "$unit" 2>/dev/null; then
      change "disabled $unit" env SYSTEMD_OFFLINE=1 systemctl disable --quiet "$unit"
    fi
  done
}

# units_active UNIT...: all run, and none ends soon after each start. If not, print which.
units_active() {
  local unit
  for unit in "$@"; do
    systemctl is-active --quiet "$unit" || {
      echo "$unit is $(systemctl is-active "$unit")"
      return 1
    }
  done
  (($#)) && [[ $(systemctl show --property NRestarts --value "$@") =~ [2-9]|[1-9][0-9] ]] || return 0
  for unit in "$@"; do
    ! keeps_ending "$unit" || {
      echo "$unit ends soon after each start. Fix: see ./cloud logs $STEP_HOST $STEP_SERVICE"
      return 1
    }
  done
}

# The id of systemd's message "Scheduled restart job".
RESTARTED=5eb03494b6584870a536b337290809b3

# keeps_ending UNIT: its last run was short, and this one isn't much longer yet.
keeps_ending() {
  local starts run
  mapfile -t starts < <(journalctl --quiet --boot --lines 2 --output short-unix "UNIT=$1" "MESSAGE_ID=$RESTARTED" | cut -d. -f1)
  ((${#starts[@]} == 2)) || return 1
  run=$((starts[1] - starts[0]))
  ((run < 60 * TIME_FACTOR && EPOCHSECONDS - starts[1] <= 3 * run / 2 + 1))
}

# unit_problem UNIT: the last line of its log, for an error message.
unit_problem() { journalctl -u "$1" -n 1 --no-pager -o cat 2>/dev/null | tail -n 1; }

# For a daemon to be healthy after its start. In a lab, those of all hosts start on two cores.
# shellcheck disable=SC2034 # for the scripts of services
START_SECONDS=600

# --- what a unit was started with ----------------------------------------------------------------

# fingerprint FILE...: of the content of all of them.
fingerprint() {
  local file
  for file in "$@"; do
    if [[ -e $file ]]; then sha256sum "$file"; else printf 'absent  %s\n' "$file"; fi
  done | sha256sum | cut -d' ' -f1
}

# write_state NAME: standard input into a file below $STEP_STATE, which outlives the step.
write_state() {
  local file=$STEP_STATE/$1
  mkdir -p "${file%/*}"
  cat >"$file.new"
  mv "$file.new" "$file"
}

# note_start UNIT FINGERPRINT FILE...: it runs with these files, and HAProxy may use it.
note_start() {
  local unit=$1 ini
  write_state "started/$unit" <<<"$2"
  ini=$(uwsgi_ini "$unit" "${@:3}")
  [[ -z $ini ]] || master_fingerprint "$ini" | write_state "started/$unit.uwsgi"
  rm -f "$(drain_file "$unit")"
}

# is_noted NAME FINGERPRINT: the last note of this name has it.
is_noted() { [[ -e $STEP_STATE/started/$1 && $(<"$STEP_STATE/started/$1") == "$2" ]]; }

# needs_restart UNIT FINGERPRINT FILE...: it was started with other files.
needs_restart() {
  local unit=$1 note=$STEP_STATE/started/$1 file since
  # Still drained: its last restart failed.
  [[ ! -e $(drain_file "$unit") ]] && is_noted "$unit" "$2" || return 0
  # Somebody may have edited a file, restarted the unit, and put the file right again.
  since=$(systemctl show --timestamp=unix --property StateChangeTimestamp --value "$unit")
  since=${since#@}
  [[ -n $since ]] && ((since > $(stat -c %Y "$note"))) || return 1
  for file in "${@:3}"; do
    [[ ! -e $file ]] || (($(stat -c %Y "$file") <= since)) || return 0
  done
  return 1
}

# reloaded UNIT COMMAND FILE...: run COMMAND if a file has changed since it ran last. For daemons that reload without an interruption.
reloaded() {
  local unit=$1 command=$2 file now due=no
  shift 2
  now=$(fingerprint "$@")
  is_noted "$unit" "$now" || due=yes
  # Somebody may have edited a file, reloaded the unit, and put the file right again.
  for file in "$@"; do [[ ! $file -nt $STEP_STATE/started/$unit ]] || due=yes; done
  [[ $due == no ]] || change "reloaded $unit" "$command"
  checking || note_start "$unit" "$now" "$@"
}

# --- start and restart ---------------------------------------------------------------------------

# Without a reload of systemd, which takes half a second, and without the links of old init scripts, which reload it twice a unit.
enable_units() { SYSTEMCTL_SKIP_SYSV=1 systemctl enable --quiet --no-reload "$@"; }

start_units() {
  reload_units "$@"
  systemctl reset-failed "$@" 2>/dev/null || true
  # One may fail because another is not up yet. systemd then starts it again.
  systemctl start "$@" || wait_for "$START_SECONDS" "$* started" units_started "$@"
}

units_started() {
  local unit
  for unit in "$@"; do
    systemctl is-active --quiet "$unit" || {
      echo "$unit: $(unit_problem "$unit")"
      return 1
    }
  done
}

is_edited() { [[ $(systemctl show --property NeedDaemonReload --value "$1") != no ]]; }

# Another step may have reloaded systemd since.
has_newer_drop_in() {
  local folder=/etc/systemd/system/$1.d since
  [[ -d $folder ]] || return 1
  since=$(systemctl show --timestamp=unix --property ExecMainStartTimestamp --value "$1")
  (($(stat -c %Y "$folder") > ${since#@}))
}

# reload_units UNIT...: systemd reads its files again if one of these units was edited.
reload_units() {
  local unit
  for unit in "$@"; do
    if is_edited "$unit"; then
      systemctl daemon-reload
      return
    fi
  done
}

# restart_units "UNIT..." FILE...: uWSGI reloads instead, and refuses no request: one worker after the other for a new configuration
# of the service, all at once for its own. Only an edited unit needs a restart.
restart_units() {
  local units=$1 unit ini since reload=() reload_all=() restart=() drain=()
  shift
  if declare -F healthy >/dev/null; then
    wait_for 60 "$STEP_SERVICE healthy on the other hosts before it restarts here" healthy
  fi
  for unit in $units; do
    ini=$(uwsgi_ini "$unit" "$@")
    if [[ -z $ini ]]; then
      restart+=("$unit")
    elif is_edited "$unit" || has_newer_drop_in "$unit"; then
      restart+=("$unit") drain+=("$unit")
    elif is_noted "$unit.uwsgi" "$(master_fingerprint "$ini")"; then
      reload+=("$unit")
    else
      reload_all+=("$unit") drain+=("$unit")
    fi
  done
  ((${#drain[@]} == 0)) || drain_units "${drain[@]}"
  ((${#restart[@]} == 0)) || reload_units "${restart[@]}"
  since=$(date +%s)
  for unit in "${reload[@]}"; do systemctl reload "$unit" || fail "expected $unit to reload, got: $(unit_problem "$unit")"; done
  for unit in "${reload_all[@]}"; do systemctl kill --kill-whom=main --signal=HUP "$unit"; done
  for unit in "${reload[@]}" "${reload_all[@]}"; do wait_for "$START_SECONDS" "new workers of $unit" workers_since "$unit" "$since"; done
  if ((${#restart[@]})); then
    # Some units may start only so many times in half an hour: Ceph's OSDs three times.
    systemctl reset-failed "${restart[@]}" 2>/dev/null || true
    systemctl restart "${restart[@]}" || wait_for "$START_SECONDS" "${restart[*]} restarted" units_started "${restart[@]}"
  fi
  if declare -F ready >/dev/null; then wait_for 120 "$STEP_SERVICE ready after its restart" ready; fi
  ((${#drain[@]} == 0)) || undrain_units "${drain[@]}"
}

# --- uWSGI ---------------------------------------------------------------------------------------

# master_fingerprint INI: of what uWSGI's master reads. New workers would keep the patches that it has imported.
master_fingerprint() {
  local imported
  mapfile -t imported < <(sed -n 's|^shared-pyimport = /|/|p' "$1")
  fingerprint "$1" "${imported[@]}"
}

# uwsgi_ini UNIT FILE...: uWSGI's own file, which has the unit's name. Nothing if the unit runs something else.
uwsgi_ini() {
  local name=${1%.service} file
  shift
  for file in "$@"; do [[ $file != */"$name-uwsgi.ini" ]] || printf '%s\n' "$file"; done
}

# drain_file UNIT: while it exists, uWSGI answers HAProxy's checks with 404, and HAProxy sends no new requests.
drain_file() { printf '/run/%s.drain\n' "${1%.service}"; }

# HAProxy checks an API every 2 s, times timeFactor, and waits for its answer.
DRAIN_SECONDS=$((3 * TIME_FACTOR))

drain_units() {
  local unit
  for unit in "$@"; do touch "$(drain_file "$unit")"; done
  sleep "$DRAIN_SECONDS"
}

# HAProxy has to use this host again before the next one is drained.
undrain_units() {
  local unit
  for unit in "$@"; do rm -f "$(drain_file "$unit")"; done
  sleep "$DRAIN_SECONDS"
}

# workers_since UNIT SECONDS: it has workers, and all of them started after that time.
workers_since() {
  local main age now workers=0
  main=$(systemctl show --property MainPID --value "$1")
  now=$(date +%s)
  while read -r age; do
    ((now - age >= $2)) || {
      echo "a worker of $1 still has the old configuration"
      return 1
    }
    workers=$((workers + 1))
  done < <(ps -o etimes= --ppid "$main")
  ((workers > 0)) || {
    echo "$1 has no workers: $(unit_problem "$1")"
    return 1
  }
}
