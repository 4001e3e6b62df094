# shellcheck shell=bash
# ceph, notices: how full it is, whether it could heal, and a trash that nothing empties. The fullest OSD counts, because it stops all writes.

# As `ceph daemon` would, without Python. The answer begins with its length.
state=$(printf '{"prefix": "mon_status"}\0' | socat -t 10 - "UNIX-CONNECT:/run/ceph/ceph-mon.$STEP_HOST.asok" 2>/dev/null | tail -c +5 | jq -r .state) || exit 0
[[ $state == leader ]] || exit 0
tree=$(timeout 20 ceph osd df tree --format json)
fullest=$(jq -r '.nodes | map(select(.type == "osd")) | max_by(.utilization) | "\(.kb_used) \(.kb)"' <<<"$tree")
# The others need room for the copies of a lost host.
capacity "Ceph's fullest OSD" "${fullest% *}" "${fullest#* }" "add disks, or delete volumes" 70
all=$(jq -r '.summary | "\(.total_kb_used) \(.total_kb)"' <<<"$tree")
capacity "Ceph, with all copies" "${all% *}" "${all#* }" "add disks, or delete volumes" 101

# How full the other OSDs get with the copies of a lost host or failure domain. Ceph stops copying at 90 %. Where each place has one of
# the copies, a host's go to the others in its place.
short=()
while read -r kind name ratio verdict; do
  notice healing "$kind $name" "$ratio $verdict"
  [[ $kind != host || $verdict != short ]] || short+=("$name")
done < <(jq -r --argjson layout "$(param layout)" '
  def sum(amount): map(amount) | add;
  def places: map(.place) | unique;
  def filled($lost):
    map(select(.host | IN($lost[]) | not)) as $rest
    | if ($rest | group_by(.place) | map(select(map(.host) | unique | length >= $layout.hostsInPlace)) | length) < $layout.places then null
      else if (places | length) == $layout.places then group_by(.place) else [.] end
        | map(sum(.used) / (map(select(.host | IN($lost[]) | not)) | sum(.size))) | max end;
  (.nodes | INDEX(.id)) as $nodes
  | [.nodes[] | select(.type == "host") | .name as $host | $nodes[.children[]? | tostring] | select(. != null and .kb > 0 and .crush_weight > 0)
    | {$host, domain: $layout.domains[$host], class: .device_class, size: .kb, used: .kb_used}
    | .place = (if $layout.byDomain then .domain else .host end)] as $osds
  | ($osds | group_by(.domain) | map({kind: "domain", name: .[0].domain, hosts: (map(.host) | unique)}) | map(select(.hosts | length > 1))) as $domains
  | (($osds | map(.host) | unique[] | {kind: "host", name: ., hosts: [.]}), $domains[]) as $loss
  | $osds | group_by(if $layout.byClass then .class else "" end) | map(select(any(.host | IN($loss.hosts[]))) | filled($loss.hosts))
  | (map(select(. != null)) | max // 0) as $most
  | "\($loss.kind) \($loss.name) \(if $most >= 0.9 then "\($most) short" elif any(. == null) then "- waits" else "\($most) heals" end)"' <<<"$tree")
((${#short[@]} == 0)) ||
  attention capacity "Ceph has no room to restore its copies after the loss of ${short[*]:0:5}. Fix: add disks, or delete volumes"

for pool in $(param purged); do
  entries=$(timeout 20 rbd trash ls --pool "$pool" | wc -l)
  ((entries > 0)) || continue
  # It is also an error if no pool has a schedule.
  [[ -n $(timeout 20 rbd trash purge schedule list --pool "$pool" 2>/dev/null) ]] ||
    attention trash "nothing empties Ceph's trash of $pool, which has $entries entries. Fix: see \`rbd trash ls $pool\`, restore what you keep, then run \`rbd trash purge schedule add --pool $pool 10m\`"
done
