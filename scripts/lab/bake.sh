#!/usr/bin/env bash
# Bakes one layer: bake.sh BUILD BASE RUNNER STEPS. Runs in a mount and a process namespace of its own (image.sh).
set -euo pipefail
build=$1 base=$2 runner=$3 steps=$4 root=$1/root
umask 022

stage() { printf 'after %d s\n## %s\n' "$SECONDS" "$*"; }

# OpenStack's own code is built meanwhile, on another core.
home=$(jq -r '.environment.home // empty' "$build/spec.json")
if [[ -n $home ]]; then
  mapfile -t inputs < <(jq -r '.environment | .lock, .patches[]?' "$build/spec.json")
  python3 -B "${0%/*}/../release/build.py" "$home" "${inputs[@]}" >"$build/packed" &
  packing=$!
fi

stage 'mounts'
mount --make-rprivate /
# volatile: no fsync while baking; a bake that dies is thrown away as a whole.
mount -t overlay overlay -o "lowerdir=$base,upperdir=$build/layer,workdir=$build/work,volatile" "$root"
mount -t proc proc "$root/proc"
mount -t sysfs -o ro sysfs "$root/sys"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
for dev in null zero full random urandom tty; do
  : >"$root/dev/$dev"
  mount --bind "/dev/$dev" "$root/dev/$dev"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=666,mode=620,gid=5 devpts "$root/dev/pts"
mount -t tmpfs tmpfs "$root/dev/shm"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
mount -t tmpfs -o mode=755 tmpfs "$root/run"
mkdir -m 1777 "$root/run/lock"
mount --bind /etc/resolv.conf "$root/etc/resolv.conf"
mount --bind /etc/hosts "$root/etc/hosts"
mkdir -p "$root/var/cache/apt/archives" "$root/var/lib/apt/lists"
mount --bind "$build/archives" "$root/var/cache/apt/archives"
mount --bind "$build/lists" "$root/var/lib/apt/lists"

in_root() {
  chroot "$root" env -i PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin HOME=/root LC_ALL=C.UTF-8 \
    DEBIAN_FRONTEND=noninteractive "$@"
}

# Nothing may start while baking; and apt shall speak to the machine's mirror, through the machine's proxy.
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
chmod 755 "$root/usr/sbin/policy-rc.d"
cmp -s "$build/sources.list" "$root/etc/apt/sources.list" || cp "$build/sources.list" "$root/etc/apt/sources.list"
cp "$build/proxy.conf" "$root/etc/apt/apt.conf.d/00bake"

stage 'apt-get update'
in_root apt-get update -q
in_root sh -s <"$build/install"

# Each package would compile its own Python files, on one core. The stage 'bytecode' does that for all.
[[ ! -e $root/usr/bin/py3compile ]] || mount --bind "$root/usr/bin/true" "$root/usr/bin/py3compile"

# In one run, since each run of apt reads all lists, and ends with the same triggers. The steps then find their packages.
mapfile -t packages < <(jq -r '[.steps[].stdin | fromjson? | .params.packages[]] | unique[]' "$build/spec.json")
if ((${#packages[@]})); then
  stage "${#packages[@]} packages"
  in_root SYSTEMD_OFFLINE=1 apt-get install -qy --no-install-recommends -o Dpkg::Use-Pty=0 "${packages[@]}"
fi
for ((i = 0; i < steps; i++)); do
  stage "step $(<"$build/steps/$i.name")"
  start=$SECONDS
  in_root "$runner" --bake <"$build/steps/$i"
  echo "$(<"$build/steps/$i.name"): $((SECONDS - start)) s"
done

if [[ -n $home ]]; then
  stage "environment $home"
  wait "$packing"
  mkdir -p "$root$home"
  tar -xz --no-same-owner --no-same-permissions -C "$root$home" -f "$(<"$build/packed")"
fi

if mountpoint -q "$root/usr/bin/py3compile"; then
  stage bytecode
  umount "$root/usr/bin/py3compile"
  unused=$(jq -r '["/tests/"] + [.environment.replaces[]? | "/dist-packages/\(.)/"] | join("|")' "$build/spec.json")
  # Some packages have templates that don't compile.
  in_root python3 -W ignore -m compileall -qq -j 0 -x "$unused" /usr/lib/python3 /usr/share ${home:+"$home/lib"} || (($? == 1))
  [[ -z $home ]] || touch "$root$home/compiled"
fi

stage 'units off'
# Again for units that a package enabled without asking the presets.
in_root systemctl --quiet preset-all
in_root systemctl --quiet set-default multi-user.target
for link in "$root"/etc/rc[2345S].d/S*; do
  [[ ! -L $link ]] || { name=${link##*/} && mv -fT "$link" "${link%/*}/K${name#S}"; }
done

stage 'cleaning'
# Done by the bake, so that no boot does it again: the linker's cache and the like.
in_root ldconfig
touch "$root/etc/.updated" "$root/var/.updated"
rm -f "$root/usr/sbin/policy-rc.d" "$root/etc/apt/apt.conf.d/00bake" "$root"/var/cache/apt/*.bin
rm -f "$root"/etc/ssh/ssh_host_*_key "$root"/etc/ssh/ssh_host_*_key.pub
find "$root/var/log" -type f -exec truncate -s 0 {} +
: >"$root/etc/machine-id"
stage 'writing to disk'
umount -R "$root"
sync -f "$build"
