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

# A member can fail to catch up, and then MariaDB stays up but never joins. The agent would sleep and ask again until its timeout of
# minutes. After a failed promotion, Pacemaker restarts MariaDB at once.
# shellcheck disable=SC2154 # the agent's parameter
if [ "$__OCF_ACTION" = promote ]; then
  logged_before=0
  [ ! -e "$OCF_RESKEY_log" ] || logged_before=$(wc -c <"$OCF_RESKEY_log")
  sleep() {
    if [ -e "$OCF_RESKEY_log" ] && tail -c "+$((logged_before + 1))" "$OCF_RESKEY_log" | grep -q 'node restart required'; then
      ocf_exit_reason "Galera could not catch up, and asks for a restart"
      exit "$OCF_ERR_GENERIC"
    fi
    command sleep "$@"
  }
fi
