# shellcheck shell=bash
# neutron, notices: how many IPv4 addresses the external networks have left.

has_vip || exit 0
rows=$(sql "SELECT SUM((SELECT COUNT(*) FROM ipallocations WHERE subnet_id = pool.subnet_id
      AND INET_ATON(ip_address) BETWEEN INET_ATON(first_ip) AND INET_ATON(last_ip))),
    SUM(INET_ATON(last_ip) - INET_ATON(first_ip) + 1), networks.name
  FROM ipallocationpools pool JOIN subnets ON subnets.id = subnet_id JOIN externalnetworks USING (network_id) JOIN networks ON networks.id = network_id
  WHERE ip_version = 4 GROUP BY network_id" --database=neutron)
while read -r used all name; do
  [[ -z $used ]] || capacity "addresses of $name" "$used" "$all" "add a subnet, or release floating IPs"
done <<<"$rows"
