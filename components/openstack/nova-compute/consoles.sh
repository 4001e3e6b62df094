# shellcheck shell=bash
# nova-compute, start: the consoles of running servers have the newest certificate.

# One without TLS has none, and one may stop meanwhile.
reload_console() { ! pgrep -f "guest=$1,.*tls-creds=vnc" >/dev/null || virsh --quiet domdisplay-reload "$1"; }

reload_consoles() {
  local server servers
  servers=$(virsh --quiet list --name)
  for server in $servers; do wait_for 60 "a new certificate for the console of $server" reload_console "$server"; done
}
reloaded consoles reload_consoles /etc/pki/qemu/*.pem
