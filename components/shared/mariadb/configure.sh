# shellcheck shell=bash
# mariadb, configure: the health check runs with its newest code. Pacemaker runs the database itself.

units_running galera-check.service /usr/local/lib/openstack-ha/galera{-check,_disk,_writer}.py /etc/systemd/system/galera-check.service
