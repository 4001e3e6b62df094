#!/usr/bin/env bash
# restic, with the repository that the files beside this one describe.
set -euo pipefail
here=${0%/*}

export RESTIC_REPOSITORY RESTIC_HOST RESTIC_PASSWORD_FILE=$here/password PATH=$here:$PATH
RESTIC_REPOSITORY=$(<"$here/repository")
RESTIC_HOST=$(<"$here/cloud")
unset RESTIC_PASSWORD_COMMAND RESTIC_REPOSITORY_FILE
if [[ -e $here/access-key ]]; then
  export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
  AWS_ACCESS_KEY_ID=$(<"$here/access-key")
  AWS_SECRET_ACCESS_KEY=$(<"$here/secret-key")
  unset AWS_SESSION_TOKEN
fi
[[ ! -e $here/authority.pem ]] || set -- --cacert "$here/authority.pem" "$@"
exec restic "$@"
