# shellcheck shell=bash
# updates: the phases of a host's update that concern its packages. Each can be repeated.

# The record's changes that the host lacks, as arguments of apt-get install.
wanted=()
while read -r name from to; do
  read -r state version <<<"$(dpkg-query -W -f '${db:Status-Status} ${Version}' "$name" 2>/dev/null)"
  if [[ $state == @(|not-installed|config-files) ]]; then
    [[ $from != - ]] || wanted+=("$name=$to")
  elif [[ $to == - ]]; then
    # The host may have booted another one since the record was written.
    [[ $name =~ $KERNEL && $name == *"$(uname -r)"* ]] || wanted+=("$name-")
  elif [[ $state != installed ]] || dpkg --compare-versions "$version" lt "$to"; then
    wanted+=("$name=$to")
  fi
done < <(param packages)

# Before any service stops: a kernel that doesn't fit would fail while they are down.
make_room() {
  local old free needed
  mapfile -t old < <(printf '%s\n' "${wanted[@]}" | grep -E "$KERNEL.*-\$")
  # One that linux-image-amd64 still depends on has to wait for its successor.
  if ((${#old[@]})) && [[ $(would install "${old[@]}" | wc -l) == "${#old[@]}" ]]; then install_packages "${old[@]}"; fi
  printf '%s\n' "${wanted[@]}" | grep -E '^linux-image-[0-9].*=' >/dev/null || return 0
  # MiB: as much as the largest kernel, twice, because its initrd is written beside the former one.
  needed=$(find /boot -maxdepth 1 \( -name 'vmlinuz-*' -o -name 'initrd.img-*' \) -printf '%s %f\n' |
    awk '{ sub(/^[^-]*-/, "", $2); size[$2] += $1 } END { for (each in size) if (size[each] > most) most = size[each]; printf "%d", 2 * most / 2 ^ 20 }')
  free=$(df --output=avail --block-size=1M /boot | tail -n 1)
  ((free >= needed)) || fail "expected $needed MiB free in /boot for the new kernel, got $((free)). Fix: remove a kernel that doesn't run"
}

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
    # An update that has begun may have taken its room already.
    [[ -e $OWED ]] || make_room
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
