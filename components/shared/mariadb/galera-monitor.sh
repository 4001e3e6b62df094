# shellcheck shell=sh
# Pacemaker's galera agent reads this file before each action. Its monitor fails if MariaDB has lost the other members, and Pacemaker then
# restarts MariaDB. But after a short loss of the network, Galera recovers by itself, unless a member was restarted. So give it 10 s.

patient_mariadb() {
  tries=10
  while answer=$(mariadb "$@") || return; do
    case $answer in *non-Primary) ;; *) break ;; esac
    [ "$tries" -gt 0 ] || break
    sleep 1
    tries=$((tries - 1))
  done
  printf '%s\n' "$answer"
}

# The agent's own query waits. With a query before it, the network could fail between the two.
# shellcheck disable=SC2034 # the agent's client
[ "$__OCF_ACTION" != monitor ] || MYSQL=patient_mariadb
