# shellcheck shell=bash
# Removes the images that nothing needs. A role's current image stays, and so does every image below a host's disk.

verb_prune() {
  need_root
  (($# == 0)) || die 'usage: lab prune'
  local images dir used count=0 freed=0
  images=$(readlink -e "$CACHE/images") || {
    echo unchanged
    return
  }
  lock_dir "$images" 2100 'the image cache'
  used=$(lower_folders | tr ':' '\n' | sort -u | xargs -r -d '\n' realpath -m --)
  rm -rf --one-file-system "$images/.pruned"
  for dir in "$images"/*/*; do
    [[ -f $dir/base && ! $dir -ef ${dir%/*}/current ]] || continue
    grep -qxF "$dir/layer" <<<"$used" || prune_image "$dir"
  done
  for dir in "$images"/base/*; do
    [[ -d $dir/root ]] || continue
    grep -qxF "$dir/root" <<<"$used" || grep -qsxF "${dir##*/}" "$images"/*/*/base || prune_image "$dir"
  done
  if ((count)); then echo "deleted: $count of the image layers, $freed MiB"; else echo unchanged; fi
}

# lower_folders: of the hosts in every state folder that uses this cache, and of every mounted overlay.
lower_folders() {
  local file
  for file in {"$STATE","$DEFAULT_STATE","$CACHE"/states/*}/labs/*/hosts/*/lower; do
    [[ ! -e $file ]] || cat "$file" || return
  done
  # grep fails if there is no overlay, or if a process ends meanwhile.
  grep -hosP 'lowerdir\+?=\K/[^,]+' /proc/[0-9]*/mountinfo || true
}

# prune_image FOLDER: renames it first, so that an interrupted run leaves no half image. Counts in verb_prune's variables.
prune_image() {
  local name=${1#"$images"/}
  count=$((count + 1)) freed=$((freed + $(du -sxm "$1" | cut -f1)))
  mv -T "$1" "$images/.pruned"
  rm -rf --one-file-system "$images/.pruned" "$CACHE/logs/image-${name/\//-}.log"
}
