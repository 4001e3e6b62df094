# shellcheck shell=bash
# base, configure: all programs trust the CA of the internal APIs, and no former one.

update_trust() {
  find /etc/ssl/certs -xtype l -delete
  update-ca-certificates
}
reloaded ca-certificates update_trust "$(param trusted)"/*.crt
