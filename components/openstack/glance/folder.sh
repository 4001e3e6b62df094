# shellcheck shell=bash
# glance, configure: all controllers share the folder of the images. Each leaves a mark there, and reads those of the others.

folder=$(param folder)
marks=$folder/.openstack-ha

mark() {
  [[ $(param controllers) == "$STEP_HOST" || $(findmnt --noheadings --output TARGET --target "$folder") == /?* ]] ||
    fail "expected a shared file system at $folder on $STEP_HOST, got none. Fix: mount it, also in /etc/fstab"
  as glance install -D -m 600 /dev/null "$marks/$STEP_HOST" ||
    fail "expected that the account glance can write to $folder on $STEP_HOST, got an error. Fix: chown $(id -u glance):$(id -g glance) $folder"
}
as glance test -e "$marks/$STEP_HOST" || change "mark in $folder" mark

is_marked() {
  as glance test -r "$marks/$1" || {
    echo "none. Fix: mount the same file system on all controllers"
    return 1
  }
}
# Another controller may still be installing its packages.
checking || for host in $(param controllers); do wait_for 900 "the mark of $host in $marks" is_marked "$host"; done
