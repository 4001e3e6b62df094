# shellcheck shell=bash
# designate, verify: its units run, and its API and designate-mdns answer on this host.

# Any answer will do: even a refusal has come from the database.
ASK='import sys, dns.message, dns.query
zone, address, port = sys.argv[1:]
dns.query.tcp(dns.message.make_query(zone, "SOA"), address, port=int(port))'

verify() {
  service_answers || return 1
  timeout 10 "$(param python)" -c "$ASK" "$(param catalog)" "$(param address)" "$(param port)" 2>/dev/null || {
    echo "designate-mdns doesn't answer, so BIND gets changes late. Fix: systemctl restart designate-mdns"
    return 1
  }
}
