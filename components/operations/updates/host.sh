# shellcheck shell=bash
# updates: the phases of a host's update that concern its packages. Each can be repeated.

# The record's changes that the host lacks, as arguments of apt-get install.
wanted=()
while read -r name from to; do
  read -r state version <<<"$(dpkg-query -W -f '${db:Status-Status} ${Version}' "$name" 2>/dev/null)"
  if [[ $state == @(|not-installed|config-files) ]]; then
    [[ $from != - ]] || wanted+=("$name=$to")
  elif [[ $to == - ]]; then
    wanted+=("$name-")
  elif [[ $state != installed ]] || dpkg --compare-versions "$version" lt "$to"; then
    wanted+=("$name=$to")
  fi
done < <(param packages)

case $(param phase) in
  look)
    if [[ -e $OWED ]]; then output begun; elif ((${#wanted[@]})); then output due; else output "done"; fi
    output "$(ip -brief address show to "$(param vip)")"
    ;;
  download)
    read_archive
    would --fix-broken install "${wanted[@]}" >"$STEP_DIR/would" ||
      fail "expected the recorded versions in the archive, got an error from apt-get. Fix: ./cloud update"
    others=$(comm -23 <(cut -d' ' -f1,3 "$STEP_DIR/would" | sort) <(param packages | cut -d' ' -f1,3 | sort) | paste -sd ,)
    [[ -z $others ]] || fail "expected only the recorded packages to change, got also $others. Fix: ./cloud update"
    # After a power cut during an update, it would refuse to take the lock.
    apt-get -qq -y --download-only --no-install-recommends --fix-broken -o Debug::NoLocking=1 install "${wanted[@]}"
    ;;
  begin)
    param owed | write_state update/owed
    sync "$OWED"
    ;;
  install)
    export NEEDRESTART_SUSPEND=1
    (install_packages --fix-broken --mark-auto "${wanted[@]}") || fail "expected apt-get to install the update, got: $(verify && echo an error)"
    # Some daemons end with an error when they are stopped.
    systemctl reset-failed
    ;;
  end) rm -r "$STEP_STATE/update" ;;
esac
