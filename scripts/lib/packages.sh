# shellcheck shell=bash
# Debian packages.

# packages_installed NAME...: installed, without recommended packages and without starting anything, and not older than the last
# run of this step left them. Succeeds if any had to be installed.
packages_installed() {
  local missing=() older=() name state version
  local -A installed=() last=()
  # Once for all, because dpkg reads its whole database each time. The first letter is the wanted state: a package may be on hold.
  while IFS='|' read -r name state version; do
    [[ $state != ?"i "* ]] || installed[$name]=$version
  done < <(dpkg-query -W -f '${Package}|${db:Status-Abbrev}|${Version}\n' "$@" 2>/dev/null)
  [[ ! -e $STEP_STATE/packages/$STEP_SERVICE ]] || while read -r name version; do last[$name]=$version; done <"$STEP_STATE/packages/$STEP_SERVICE"
  for name in "$@"; do
    if [[ ! -v installed[$name] ]]; then
      missing+=("$name")
    elif [[ ${installed[$name]} != "${last[$name]-}" ]] && is_downgraded "$name"; then
      older+=("$name")
    fi
  done
  ((${#missing[@]} == 0)) ||
    change "installed ${#missing[@]} packages (${missing[*]:0:4}...)" install_packages "${missing[@]}"
  ((${#older[@]} == 0)) || change "newer ${older[*]}" upgrade_packages "${older[@]}"
  checking || dpkg-query -W -f '${Package} ${Version}\n' "$@" | write_state "packages/$STEP_SERVICE"
  ((${#missing[@]} + ${#older[@]}))
}

package_version() { dpkg-query -W -f '${Version}' "$1"; }

# last_version NAME: that the last run of this step left.
last_version() { awk -v name="$1" '$1 == name { print $2 }' "$STEP_STATE/packages/$STEP_SERVICE" 2>/dev/null || true; }

is_downgraded() {
  local last now
  last=$(last_version "$1") now=$(package_version "$1")
  [[ -n $last && $now != "$last" ]] && dpkg --compare-versions "$now" lt "$last"
}

upgrade_packages() {
  local name
  install_packages "$@"
  for name in "$@"; do
    ! is_downgraded "$name" ||
      fail "expected $name $(last_version "$name") or newer, got $(package_version "$name"), the newest in this host's package source. Fix: add the source that had it"
  done
}

# lacking_lists: the sources that apt would read now, and has no lists of. Without their passwords.
lacking_lists() {
  local folder uri file lists
  # shellcheck disable=SC2016 # apt's own variable
  folder=$(apt-get -qq indextargets --no-release-info --format '$(FILENAME)' | sed -n '1s|/[^/]*$||p')
  # With -qq, it would print nothing.
  apt-get -o quiet=1 --print-uris update | while read -r uri file _; do
    [[ $file == *_InRelease ]] || continue
    # A trusted source may have only Packages, and no Release.
    lists=("$folder/${file%InRelease}"*)
    [[ -e ${lists[0]-} ]] || echo "${uri//\'/}"
  done | sed 's|//[^/]*@|//|'
}

# refresh_lists [--error-on=any]: apt learns where a source keeps its snapshots from that source's newest lists. After the first run it hides
# those, and would go on without the source. That of security updates is such a one.
# shellcheck disable=SC2120 # updates/apt.sh passes it
refresh_lists() {
  local lacking
  apt-get -qq -o DPkg::Lock::Timeout=300 update "$@" || return
  [[ -n $(lacking_lists) ]] || return 0
  apt-get -qq -o DPkg::Lock::Timeout=300 update "$@" || return
  lacking=$(lacking_lists | paste -sd ' ')
  [[ -z $lacking ]] || echo "E: no lists from $lacking" >&2
  [[ -z $lacking || $# == 0 ]]
}

apt_install() {
  local options=(-qq -y --no-install-recommends -o DPkg::Lock::Timeout=300 -o Dpkg::Use-Pty=0
    -o Dpkg::Options::=--force-confold)
  apt-get "${options[@]}" install "$@" || {
    # It refuses to work where a run was killed before this.
    dpkg --force-confold --configure --pending
    refresh_lists && apt-get "${options[@]}" install "$@"
  }
}

reload_managers() {
  systemctl daemon-reload
  # polkit can't start before D-Bus has read who its account is.
  ! systemctl is-active --quiet dbus.service || systemctl reload dbus.service
}

install_packages() {
  # Debian starts what it installs. Here a service starts when it has its configuration. The steps of a host run at the same time, and the
  # first to end would remove the file for all.
  local lock
  exec {lock}>/run/openstack-ha-packages.lock
  flock "$lock"
  local policy=/usr/sbin/policy-rc.d ours="# openstack-ha, while it installs packages" new=no status=0
  # A run that was killed leaves it.
  if [[ ! -e $policy ]] || grep -qxF "$ours" "$policy"; then
    printf '#!/bin/sh\n%s\nexit 101\n' "$ours" >"$policy"
    chmod 755 "$policy"
    new=yes
  fi
  # Otherwise the packages' scripts reload systemd three times for each unit.
  SYSTEMD_OFFLINE=1 apt_install "$@" || status=$?
  baking || reload_managers
  [[ $new == no ]] || rm -f "$policy"
  exec {lock}>&-
  ((status == 0)) ||
    fail "expected apt-get to install $*, got an error. Fix: see the log, and check that this host reaches its package source. In a lab, ./cloud lab resume restores it"
}
