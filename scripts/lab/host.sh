# shellcheck shell=bash
# One host: its disk, its configuration on it, its BMC, its power.

verb_host() {
  need_root
  read_spec
  local vars lab name role id authorized_key bmc_address bmc_port bmc_user
  local -A ADDRESS
  vars=$(jq -r '
    . as $s
    | {lab, name, role, id, authorized_key: .authorizedKey,
       bmc_address: .bmc.address, bmc_port: .bmc.port, bmc_user: .bmc.user}
    + (.addresses | keys | map({key: "ADDRESS[\(.)]", value: $s.addresses[.]}) | from_entries)
    | to_entries[] | "\(.key)=\(.value | @sh)"' <<<"$SPEC")
  eval "$vars"
  check_host_name "$name"
  use_lab "$lab"
  use_cgroup2
  if [[ ${1:-} == --delete ]]; then
    host_delete "$name"
    return
  fi
  want_lab "$lab"
  netns_exists || die "lab $LAB: expected its network up (a restart of the machine stops it), got it down. Fix: ./cloud lab resume -s $LAB"
  local secrets host_key bmc_password
  secrets=$(jq -r '@sh "host_key=\(.hostKey) bmc_password=\(.bmcPassword)"')
  eval "$secrets"

  local started dir=$LABDIR/hosts/$name did=unchanged lower restart text was
  started=$(now_ms)
  umask 077
  host_lock "$name"
  install_scripts
  was=$(host_var "$name" HOST_ROLE)
  [[ -z $was || $was == "$role" ]] ||
    die "host $name: expected role $role, got a disk of role $was. Fix: delete the host and create it again"
  if [[ ! -e $dir/lower ]]; then
    did=created
    hold_images
    register_state
    lower=$(image_lower "$role")
    mkdir -p "$dir"/{upper,work,root,bmc}
    chmod 755 "$dir/upper"
    # Recorded, so that a newer image never changes the ground under an existing disk.
    write_file "$dir/lower" 600 <<<"$lower"
  fi
  # CHANGED collects over all of them, `restart` only what a running host can't take up.
  CHANGED=0
  text=$(host_conf)
  put "$dir/host.conf" 600 "$text"
  restart=$CHANGED
  host_files
  bmc_files
  text=$(jq -S . <<<"$SPEC")
  put "$dir/host.json" 600 "$text"
  [[ $did == created || $CHANGED == 0 ]] || did=updated

  if cg_dead "$(cg_bmc "$name")"; then
    bmc_on "$name"
    [[ $did != unchanged ]] || did=repaired
  fi
  if cg_alive "$(cg_host "$name")"; then
    host_apply "$name" || restart=1
    if ((restart)); then power_off "$name" 'restart with a new configuration'; fi
  fi
  if cg_dead "$(cg_host "$name")"; then
    power_on "$name"
    [[ $did != unchanged ]] || did=repaired
  fi
  unlock
  wait_ssh "$name" "${ADDRESS[management]}" 60
  mirror_up "$name"
  ((MIRROR_CHANGED == 0)) || [[ $did != unchanged ]] || did=repaired
  if [[ $did == unchanged ]]; then
    echo unchanged
  else
    echo "$did: host $name of lab $LAB at ${ADDRESS[management]} ($(seconds_since "$started") s)"
  fi
}

# put PATH MODE TEXT: CHANGED=1 if that changes the file.
put() {
  [[ ! -e $1 || $3 != "$(<"$1")" ]] || return 0
  write_file "$1" "$2" <<<"$3"
  CHANGED=1
}

# A name without route or with a dropping firewall would hold up bash's own connect for minutes, hence timeout.
ssh_answers() {
  timeout 2 bash -c 'exec 3<>"/dev/tcp/$0/22" && read -r banner <&3 && [[ $banner == SSH-* ]]' "$1" 2>/dev/null
}

# wait_ssh HOST ADDRESS SECONDS: ends early if the host went off.
wait_ssh() {
  local cg found='powered on'
  cg=$(cg_host "$1")
  if wait_for "$3" ssh_answers_or_off "$1" "$2" "$cg"; then
    if cg_alive "$cg"; then return; fi
    found=$(cat "$LABDIR/hosts/$1/power" 2>/dev/null || echo 'powered off')
  fi
  die "host $1: expected sshd on $2 within $3 s, got no answer ($found). Fix: see $LABDIR/hosts/$1/console.log"
}

# After a power loss of all, the others fence a controller that boots more slowly, and switch it on again.
ssh_answers_or_off() { { cg_dead "$3" && [[ $(cat "$LABDIR/hosts/$1/power" 2>/dev/null) != *'by its BMC' ]]; } || ssh_answers "$2"; }

# image_lower ROLE: the overlay's lower folders of the role's current image, top first.
image_lower() {
  local dir
  dir=$(readlink -e "$CACHE/images/$1/current") || die "image $1: expected it in $CACHE/images, got none. Fix: bake it first: ./cloud bake"
  printf '%s:%s\n' "$dir/layer" "$CACHE/images/base/$(<"$dir/base")/root"
}

# The functions below see the variables of verb_host.

# host_conf: what runner.sh needs to know, as shell assignments. Another text restarts the host, so HOST_DEVICES stays.
host_conf() {
  local network mtu offload nics=''
  while read -r network _ mtu offload _; do
    nics+="${NIC[$network]} $(nic_peer "$TAG" "$id" "$network") ${BRIDGE[$network]} $(mac "$name" "$network") $mtu $offload"$'\n'
    [[ $network != "$PROVIDER" ]] ||
      nics+="${NIC[provider]} $(nic_peer "$TAG" "$id" provider) ${BRIDGE[$network]} $(mac "$name" provider) $mtu $offload"$'\n'
  done <<<"$PLAN"
  printf '%s=%q\n' HOST_NAME "$name" HOST_ROLE "$role" HOST_MACHINE "$LAB-$name" HOST_CGROUP "osha-$LAB/$name" \
    HOST_ADDRESS "${ADDRESS[management]}" HOST_LOWER "$(<"$dir/lower")" HOST_NICS "${nics%$'\n'}" HOST_DEVICES /dev/net/tun
}

# host_files: lays the files of the spec out in seed/, and what is new against the last time in pending/, for the disk.
# So a file that the host has changed itself is left alone.
host_files() {
  local seed=$dir/seed.new network cidr file
  rm -rf "$seed"
  mkdir -p "$seed"/etc/{ssh/sshd_config.d,systemd/{network,journald.conf.d}} "$seed/root/.ssh"
  printf '%s\n' "$name" >"$seed/etc/hostname"
  sha256sum <<<"$LAB/$name" | cut -c1-32 >"$seed/etc/machine-id"
  # These two are the plan's later. Another text here would replace it on hosts that run.
  printf '127.0.0.1 localhost\n\n' >"$seed/etc/hosts"
  # Without a name server every look-up fails at once instead of timing out.
  printf 'options timeout:1 attempts:1\n\n' >"$seed/etc/resolv.conf"
  while read -r network cidr _; do
    [[ $network != prv? ]] || continue
    {
      printf '[Match]\nName=%s\n\n[Network]\nAddress=%s/%s\n' "${NIC[$network]}" "${ADDRESS[$network]}" "${cidr#*/}"
      # Addresses of Pacemaker or Open vSwitch are not networkd's to remove, and a cable that is pulled and
      # plugged leaves a server's own addresses alone.
      printf 'LinkLocalAddressing=no\nIPv6AcceptRA=no\nLLDP=no\nKeepConfiguration=static\nConfigureWithoutCarrier=yes\nIgnoreCarrierLoss=yes\n'
    } >"$seed/etc/systemd/network/50-${NIC[$network]}.network"
  done <<<"$PLAN"
  printf '%s\n' "$authorized_key" >"$seed/root/.ssh/authorized_keys"
  printf '%s\n' "$host_key" >"$seed/etc/ssh/ssh_host_ed25519_key"
  ssh-keygen -y -P '' -f "$seed/etc/ssh/ssh_host_ed25519_key" </dev/null >"$seed/etc/ssh/ssh_host_ed25519_key.pub" 2>/dev/null ||
    die "host $name: expected hostKey to be an OpenSSH private key without passphrase, got what ssh-keygen can't read. Fix: correct the secret"
  # A deployment opens many connections at once, all from one address.
  printf '%s\n' 'HostKey /etc/ssh/ssh_host_ed25519_key' 'PermitRootLogin prohibit-password' 'PasswordAuthentication no' \
    'KbdInteractiveAuthentication no' 'UseDNS no' 'MaxStartups 200:30:400' 'MaxSessions 200' \
    "PerSourcePenaltyExemptList $MANAGEMENT" >"$seed/etc/ssh/sshd_config.d/10-openstack-ha.conf"
  printf '[Journal]\nStorage=persistent\nSystemMaxUse=32M\nRuntimeMaxUse=16M\nRateLimitIntervalSec=0\n' \
    >"$seed/etc/systemd/journald.conf.d/10-openstack-ha.conf"
  if has_ksm; then
    mkdir -p "$seed/etc/systemd/system/service.d"
    printf '[Service]\nMemoryKSM=yes\nEnvironment=PYTHONHASHSEED=0\n' >"$seed/etc/systemd/system/service.d/10-openstack-ha.conf"
  fi
  find "$seed" -type f -exec chmod 644 {} +
  chmod 444 "$seed/etc/machine-id"
  chmod 600 "$seed/etc/ssh/ssh_host_ed25519_key" "$seed/root/.ssh/authorized_keys"
  while IFS= read -r -d '' file; do
    ! cmp -s "$seed/$file" "$dir/seed/$file" || continue
    mkdir -p "$dir/pending/${file%/*}"
    cp -a "$seed/$file" "$dir/pending/$file"
    CHANGED=1
  done < <(cd "$seed" && find . -type f -printf '%P\0')
  rm -rf "$dir/seed"
  mv -T "$seed" "$dir/seed"
}

# host_apply NAME: pending files onto a running host; false if only a restart makes them count.
host_apply() {
  local pid at=$LABDIR/hosts/$1
  [[ -d $at/pending ]] || return 0
  # Settings of units, such as merging memory, can wait until the units restart.
  [[ ! -d $at/pending/etc/systemd/network && ! -d $at/pending/etc/systemd/journald.conf.d ]] || return 1
  [[ ! -e $at/pending/etc/hostname && ! -e $at/pending/etc/machine-id ]] || return 1
  read -r pid <"$(cg_host "$1")/vm/payload/init.scope/cgroup.procs" || return 1
  # Below a mounted overlay nothing may be written; through the guest's own root it may.
  lay_pending "$at" "/proc/$pid/root" || return 1
  nsenter --all --target "$pid" -- systemctl reload ssh </dev/null >/dev/null 2>&1
}

# bmc_files: the BMC is switched off when its settings changed.
bmc_files() {
  local at=$dir/bmc before=$CHANGED old=
  mkdir -p "$at"
  [[ ! -e $at/address ]] || old=$(<"$at/address")
  CHANGED=0
  put "$at/lan.conf" 600 "name \"$name\"
set_working_mc 0x20
  startlan 1
    addr $bmc_address $bmc_port
    priv_limit admin
    allowed_auths_callback md5
    allowed_auths_user md5
    allowed_auths_operator md5
    allowed_auths_admin md5
    guid $(sha256sum <<<"bmc/$LAB/$name" | cut -c1-32)
  endlan
  chassis_control \"$LABDIR/bin/lab chassis $LAB $name\"
user 2 true \"$bmc_user\" \"$bmc_password\" admin 10 md5"
  put "$at/bmc.emu" 600 'mc_setbmc 0x20
mc_add 0x20 0 no-device-sdrs 0x23 9 8 0x9f 0x1291 0xf02 persist_sdr
sel_enable 0x20 1000 0x0a
mc_enable 0x20'
  if ((CHANGED)); then bmc_off "$name"; fi
  put "$at/address" 600 "$bmc_address $bmc_port"
  CHANGED=$((CHANGED | before))
}

host_delete() {
  local at=$LABDIR/hosts/$1
  if [[ ! -d $at ]] && cg_dead "$(cg_host "$1")" && cg_dead "$(cg_bmc "$1")"; then
    echo unchanged
    return
  fi
  host_lock "$1"
  power_off "$1" 'host deleted'
  cpu_end "$1"
  bmc_off "$1"
  keep_osd_file "$1"
  rm -rf --one-file-system "$at"
  unlock
  echo "deleted: host $1 of lab $LAB"
}
