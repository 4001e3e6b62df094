# shellcheck shell=bash
# The Ceph disk of a storage host: a sparse file that outlives the host. runner.sh attaches it when the host is powered on.

verb_disk() {
  need_root
  read_spec
  local vars lab name size file
  vars=$(jq -r '@sh "lab=\(.lab) name=\(.name) size=\(.sizeGiB)"' <<<"$SPEC")
  eval "$vars"
  check_host_name "$name"
  use_lab "$lab"
  file=$LABDIR/disks/$name
  if [[ ${1:-} == --delete && -e $file ]]; then
    rm "$file"
    echo "deleted: Ceph disk of host $name of lab $LAB"
  elif [[ ${1:-} != --delete && ! -s $file ]]; then
    want_lab "$lab"
    umask 077
    mkdir -p "${file%/*}"
    truncate --size "${size}G" "$file"
    echo "created: Ceph disk of host $name of lab $LAB"
  else
    echo unchanged
  fi
}

# keep_osd_file HOST: a host that is older than its Ceph disk has its OSD in a file on the system disk. That file becomes the disk.
keep_osd_file() {
  local data
  [[ -e $LABDIR/disks/$1 ]] || return 0
  for data in "$LABDIR/hosts/$1"/upper/var/lib/ceph/osd/ceph-*; do
    [[ ! -e $data/openstack-ha-made || -L $data/block || ! -f $data/block ]] || mv "$data/block" "$LABDIR/disks/$1"
  done
}
