# shellcheck shell=bash
# keystone: this controller's notes of exposed secrets (components/guards/exposure.ts), and of disks that were erased.

folder=$STEP_STATE/exposed
mkdir -p "$folder"

while read -r note; do
  id=$(jq -r .id <<<"$note")
  # The mark counts once: a later host may get the same name.
  if [[ -e $folder/$id.erased ]]; then rm "$folder/$id.erased"; else write_state "exposed/$id.json" <<<"$note"; fi
done < <(param notes)

# A host that is still to leave.
for id in $(param erased); do write_state "exposed/$id.erased" </dev/null; done

for host in $(param hosts); do
  for file in "$folder/$host".*.json; do
    [[ -e $file ]] || continue
    rm "$file"
    output "$host"
  done
done
