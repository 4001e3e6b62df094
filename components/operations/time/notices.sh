# shellcheck shell=bash
# time, notices: the controllers have only each other's time. Theirs has the stratum 10.

has_vip || exit 0
stratum=$(chronyc -c tracking | cut -d, -f3)
((stratum > 0 && stratum < 10)) || attention time "no NTP server answers, so the cloud's time drifts. Fix: see \`chronyc sources\`, and set time.servers"
