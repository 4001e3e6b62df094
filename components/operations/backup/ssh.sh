#!/bin/sh
# ssh for restic, with the stack's key and the server's host key. Older versions of restic can't pass options.
cd "${0%/*}" || exit
PATH=${PATH#*:}
exec ssh -i ssh-key -o IdentitiesOnly=yes -o BatchMode=yes -o HostKeyAlias=backup -o UserKnownHostsFile=known_hosts \
  -o StrictHostKeyChecking=yes -o UpdateHostKeys=no -o ConnectTimeout=30 -o ServerAliveInterval=30 "$@"
