# shellcheck shell=bash
# base, configure: logind ignores the power button.

reload_logind() { ! systemctl is-active --quiet systemd-logind.service || systemctl reload systemd-logind.service; }
reloaded systemd-logind.service reload_logind /etc/systemd/logind.conf.d/90-openstack-ha.conf
