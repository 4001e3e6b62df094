# shellcheck shell=bash
# Images: a base root, and per role one overlay layer on it. Both are named by the hash of all that decides their
# content, built aside and renamed into place, so an image is either whole or absent.
#
#   images/base/<key>/root           mmdebstrap
#   images/<role>/<key>/layer        overlay upper of the role's steps
#   images/<role>/<key>/base         key of the base below it
#   images/<role>/current            -> <key>

# Raise it when this code makes another image from the same spec.
IMAGE_FORMAT=2

ALLOWED_UNITS=(systemd-networkd.service systemd-networkd.socket ssh.service dbus.service dbus.socket)

verb_image() {
  need_root
  read_spec
  local role suite runner vars started base key dir
  vars=$(jq -r '@sh "role=\(.role) suite=\(.suite) runner=\(.runner.path)"' <<<"$SPEC")
  eval "$vars"
  check_path 'cache folder' "$CACHE" OPENSTACK_HA_CACHE
  mkdir -p "$CACHE"/{images,logs,apt/archives}
  hold_images
  started=$(now_ms)

  base=$(jq -cS --arg f "$IMAGE_FORMAT" --arg arch "$(dpkg --print-architecture)" \
    '{format: $f, arch: $arch, suite, base: (.base | sort)}' <<<"$SPEC" | hash_key)
  # Without the runner: it is how a layer is baked, not what is in it, and a host is given its own. The environment's name has
  # the digest of its lock file, wherever that is.
  key=$(jq -cS --arg base "$base" '. + {base: $base} | del(.runner.install, .environment.lock, .environment.patches)' <<<"$SPEC" | hash_key)
  dir=$CACHE/images/$role/$key

  if [[ -e $dir/base && -e $CACHE/images/base/$base/root && $(readlink "$CACHE/images/$role/current") == "$key" ]]; then
    echo unchanged
    return
  fi
  image_base "$base" "$suite"
  lock_dir "$CACHE/images/$role" 2100 "image $role"
  local did=updated
  if [[ ! -e $dir/base ]]; then
    image_role "$role" "$key" "$base" "$runner"
    did=created
  elif [[ $(readlink "$CACHE/images/$role/current") == "$key" ]]; then
    did=unchanged
  fi
  ln -sfn "$key" "$CACHE/images/$role/.current"
  mv -fT "$CACHE/images/$role/.current" "$CACHE/images/$role/current"
  unlock
  if [[ $did == unchanged ]]; then echo unchanged; else echo "$did: image $role $key ($(seconds_since "$started") s)"; fi
}

hash_key() { sha256sum | cut -c1-16; }

# hold_images: prune waits until this command ends.
hold_images() {
  local fd
  mkdir -p "$CACHE/images"
  exec {fd}<"$CACHE/images"
  flock --shared "$fd"
}

# Several state folders can share a cache. prune finds their hosts by these links.
state_link() { printf '%s/states/%s' "$CACHE" "$(hash_key <<<"$STATE")"; }

register_state() {
  [[ $STATE != "$DEFAULT_STATE" ]] || return 0
  mkdir -p "$CACHE/states"
  ln -sfn "$STATE" "$(state_link)"
}

debian_sites() { apt-get indextargets --format '$(SITE) $(CODENAME)' 'Created-By: Packages' 'Origin: Debian' | sort -u; }

# image_sources SUITE: apt lines of the machine's own Debian mirror(s), for SUITE; third-party sources are left out.
image_sources() {
  local site codename suite=$1 main='' found
  if [[ -n ${OPENSTACK_HA_MIRROR:-} ]]; then
    printf 'deb %s %s main\n' "$OPENSTACK_HA_MIRROR" "$suite"
    return
  fi
  found=$(debian_sites)
  if [[ -z $found ]]; then
    # A fresh machine has no package lists yet, and without them apt does not know where its sources lead.
    apt-get update -qq >/dev/null 2>&1 || true
    found=$(debian_sites)
  fi
  while read -r site codename; do
    case $codename in
      '' | *-backports*) continue ;;
      *-security) codename=$suite-security ;;
      *-updates) codename=$suite-updates ;;
      *) codename=$suite ;;
    esac
    if site_serves "$site" "$codename"; then
      printf 'deb %s %s main\n' "$site" "$codename"
      [[ $codename != "$suite" ]] || main=$site
    fi
  done <<<"$found"
  [[ -n $main ]] ||
    die "apt mirror: expected one among this machine's apt sources that serves $suite, got none. Fix: add it, or set OPENSTACK_HA_MIRROR"
}

site_serves() {
  local to
  to=$(mktemp)
  chmod 666 "$to"
  local rc=0
  timeout 60 /usr/lib/apt/apt-helper download-file "$1/dists/$2/InRelease" "$to" >/dev/null 2>&1 || rc=1
  rm -f "$to"
  return $rc
}

# begin_build FOLDER: removes what a killed build left, and sets BUILD, removed when we end early.
begin_build() {
  rm -rf --one-file-system "$1"/.build.*
  BUILD=$(mktemp -d "$1/.build.XXXXXX")
  chmod 755 "$BUILD"
  CHILD=
  trap end_build EXIT
  trap 'exit 130' INT TERM HUP
}

# finish_build TARGET
finish_build() {
  mv -T "$BUILD" "$1"
  trap - EXIT INT TERM HUP
}

end_build() {
  # Our own child, not waited for yet, so the number is still its own.
  [[ -z $CHILD ]] || { kill -KILL "$CHILD" && wait "$CHILD"; } 2>/dev/null || true
  rm -rf --one-file-system "$BUILD"
}

# logged WHAT LOG SECONDS [OPTION...] -- COMMAND...: runs the command with mounts and a process tree of its own, so
# that whatever it started dies with it, and it with us. Output goes to the log; every 10 s a line says where we are.
logged() {
  local what=$1 log=$2 limit=$3 rc=0 line start next=10
  shift 3
  start=$SECONDS
  unshare --mount --propagation slave --pid --fork --kill-child "$@" >>"$log" 2>&1 </dev/null &
  CHILD=$!
  while kill -0 "$CHILD" 2>/dev/null; do
    sleep 0.2
    if ((SECONDS - start >= next)); then
      next=$((next + 10))
      line=$(tail -c 400 "$log" | tr '\r' '\n' | grep -v '^ *$' | tail -n 1) || line=
      [[ $line != '## '* ]] || line=
      say "$what: $((SECONDS - start)) s, $(heading "$log")${line:+: ${line:0:80}}"
    fi
    if ((SECONDS - start >= limit)); then
      kill -KILL "$CHILD"
      wait "$CHILD" 2>/dev/null || true
      CHILD=
      die "$what: expected it baked within $limit s, got '$(heading "$log")'. Fix: see $log"
    fi
  done
  wait "$CHILD" || rc=$?
  CHILD=
  ((rc != 0)) || return 0
  line=$(grep -E '^(E:|error:|dpkg: error)' "$log" | tail -n 1) || line=$(grep -v '^## ' "$log" | tail -n 1) || true
  die "$what: expected '$(heading "$log")' to succeed, got exit code $rc: $line. Fix: see $log"
}

heading() { sed -n 's/^## //p' "$1" | tail -n 1; }

image_base() {
  local sources key=$1 suite=$2 dir=$CACHE/images/base/$1 log=$CACHE/logs/image-base-$1.log packages arg
  [[ ! -e $dir/root ]] || return 0
  lock_dir "$CACHE/images/base" 1300 'image base'
  if [[ -e $dir/root ]]; then
    unlock
    return
  fi
  sources=$(image_sources "$suite")
  mapfile -t sources <<<"$sources"
  packages=$(jq -r '["systemd", "systemd-sysv", "dbus", "openssh-server", "iproute2", "netbase"] + .base | unique | join(",")' <<<"$SPEC")
  begin_build "$CACHE/images/base"
  printf '## mmdebstrap\n' >"$log"
  local command=(mmdebstrap --quiet --mode=root --variant=minbase --format=directory "--include=$packages"
    --keyring=/usr/share/keyrings/debian-archive-keyring.gpg
    --aptopt='Acquire::Languages "none"' --aptopt='Acquire::Retries "3"'
    --dpkgopt=force-unsafe-io "--setup-hook=$HERE/base-hook.sh setup \"\$1\"" "--customize-hook=$HERE/base-hook.sh customize \"\$1\"")
  for arg in doc man locale info lintian; do command+=("--dpkgopt=path-exclude=/usr/share/$arg/*"); done
  logged 'image base' "$log" 1200 --mount-proc -- \
    env ALLOWED_UNITS="${ALLOWED_UNITS[*]}" "${command[@]}" "$suite" "$BUILD/root" "${sources[@]}"
  jq -cS . <<<"$SPEC" >"$BUILD/spec.json"
  finish_build "$dir"
  unlock
}

image_role() {
  local role=$1 key=$2 base=$3 runner=$4 log=$CACHE/logs/image-$1-$2.log count
  begin_build "$CACHE/images/$role"
  mkdir -p "$BUILD"/{layer,work,root,archives,lists,steps}
  : >"$log"
  jq -cS . <<<"$SPEC" >"$BUILD/spec.json"
  image_sources "$(jq -r .suite <<<"$SPEC")" >"$BUILD/sources.list"
  apt-config dump --format '%F "%v";%n' Acquire::http::Proxy Acquire::https::Proxy >"$BUILD/proxy.conf"
  jq -j '.runner.install // env.LAB_RUNNER + env.LAB_RUNNER_REST' <<<"$SPEC" >"$BUILD/install"
  count=$(jq '.steps | length' <<<"$SPEC")
  local i
  for ((i = 0; i < count; i++)); do
    jq -j ".steps[$i].stdin" <<<"$SPEC" >"$BUILD/steps/$i"
    jq -r ".steps[$i].name" <<<"$SPEC" >"$BUILD/steps/$i.name"
  done
  # Hard links: each bake has an archive folder of its own (apt locks it), and none downloads a package twice.
  find "$CACHE/apt/archives" -name '*.deb' -exec ln -t "$BUILD/archives" {} +
  logged "image $role" "$log" 1800 --mount-proc -- \
    env ALLOWED_UNITS="${ALLOWED_UNITS[*]}" bash "$HERE/bake.sh" "$BUILD" "$CACHE/images/base/$base/root" "$runner" "$count"
  find "$BUILD/archives" -maxdepth 1 -name '*.deb' -links 1 -exec ln -f -t "$CACHE/apt/archives" {} +
  rm -rf "$BUILD"/{work,root,archives,lists,steps,sources.list,proxy.conf,packed}
  printf '%s\n' "$base" >"$BUILD/base"
  finish_build "$CACHE/images/$role/$key"
}
