# shellcheck shell=bash
# restore, verify: its last step has removed the backup's files.

verify() {
  [[ ! -e $STEP_STATE/restore ]] || {
    echo "the restore is not finished. Fix: ./cloud up"
    return 1
  }
}
