# shellcheck shell=bash
# start, of both kinds of backups: this controller can open the repository.

repository=$(param repository)

# open_repository FOLDER SECRET OPTION: with 10, restic says that there is none, and with 12 that the password is wrong.
open_repository() {
  local status=0 restic=("$1/run" --retry-lock 10m --cache-dir /var/cache/restic) fix="Fix: check the options and secrets of $3"
  timeout 120 "${restic[@]}" cat config --no-lock >/dev/null 2>"$STEP_DIR/restic" || status=$?
  case $status in
    0) ;;
    10) change "repository $repository" timeout 120 "${restic[@]}" init ;;
    12)
      has_secret "other-$2" || fail "expected to open $repository, got: wrong password. $fix"
      change "password of $repository" timeout 700 "${restic[@]}" key passwd --password-file "$(secret_file "other-$2")" \
        --new-password-file "$1/password"
      ;;
    *) fail "expected to open $repository, got: $(head -n 2 "$STEP_DIR/restic"). $fix" ;;
  esac
}

# repository_ready FOLDER SECRET OPTION
repository_ready() {
  [[ $repository != /* ]] || [[ -d $repository && $(stat -L -c %d "$repository") != "$(stat -c %d /)" ]] ||
    fail "expected the folder $repository on another file system than the root of $STEP_HOST, which a backup has to outlive. Fix: mount it on all controllers"
  with_cluster_lock "$2" open_repository "$@"
}
