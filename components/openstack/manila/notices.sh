# shellcheck shell=bash
# manila, notices: keys of shares that are in use outside of the hosts.

has_vip || exit 0
keys=$(sql "SELECT COUNT(*) FROM manila.share_access_map WHERE deleted = 'False' AND access_key IS NOT NULL") || exit 0
((keys == 0)) ||
  attention shares "$keys access rules of shares have a Ceph key, whose holder can take over all of Ceph (CVE-2025-30156). Fix: see \"Take keys back\" in docs/services.md"
