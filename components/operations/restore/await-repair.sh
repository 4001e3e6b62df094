#!/bin/sh
# await-repair.sh URL: runs before nova-compute starts, and waits while the cloud is closed after a restore. Silence proves nothing.
# 404 comes from Keystone, when the stack has no restore any more.
while
  code=$(curl --silent --max-time 10 --output /dev/null --write-out '%{http_code}' "$1")
  [ "$code" != 204 ] && [ "$code" != 404 ]
do
  echo "waiting for ./cloud restore --repair, or for the controllers (HTTP $code)"
  sleep 5
done
