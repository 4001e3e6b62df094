# shellcheck shell=bash
# unfinished, notices: users' requests that have made no progress for long, and those that it has ended.

last_day --unit openstack-ha-unfinished | sed -n 's/: the requests for these were lost: / ended lost requests: /p' | cut -c -200 | for_each repaired

has_vip || exit 0
minutes=$((10 * ${TIME_FACTOR:-1}))
# With --force, a service that has no tables yet doesn't hide the others.
sql "SET @before = UTC_TIMESTAMP() - INTERVAL $minutes MINUTE; $(param stuck)" --force |
  sed -E "s/(.*)\t(.*)\t(.*)/stuck: \1 \2 has been \3 for more than $minutes minutes/" | for_each attention stuck
