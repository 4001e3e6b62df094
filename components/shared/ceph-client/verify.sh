# shellcheck shell=bash
# ceph-client, verify: Ceph answers to this host, and lets each user into its pools.

verify() {
  local keyring=$STEP_DIR/ceph.keyring key user pool options found
  while read -r key user pool; do
    printf '[client.%s]\n\tkey = %s\n' "$user" "$(secret "$key")" >"$keyring"
    options=(--conf "$(param conf)" --id "$user" --keyring "$keyring")
    found=$(timeout 20 rbd "${options[@]}" --pool "$pool" ls 2>&1 >/dev/null </dev/null) || {
      if (($? == 124)); then
        echo "Ceph does not answer to $STEP_HOST within 20 s"
      else
        echo "Ceph does not let client.$user into the pool $pool: ${found##*$'\n'}"
      fi
      return 1
    }
  done < <(param access)
  [[ -n $(param fsid) ]] || return 0
  found=$(timeout 20 ceph "${options[@]}" fsid </dev/null) || found='no answer'
  [[ $found == "$(param fsid)" ]] || {
    echo "expected the Ceph cluster $(param fsid), got $found. Fix: correct ceph.external"
    return 1
  }
}
