# shellcheck shell=bash
# Whether SBD can use a watchdog device. The precheck and the steps read only sysfs: opening the device would start its timer.

# watchdog_fact DEVICE NAME: an attribute of the driver, if the kernel shows it.
watchdog_fact() {
  local name=${1##*/}
  [[ $name != watchdog ]] || name=watchdog0
  cat "/sys/class/watchdog/$name/$2" 2>/dev/null || true
}

# watchdog_problem DEVICE SECONDS: prints what is wrong, or nothing.
watchdog_problem() {
  local most
  most=$(watchdog_fact "$1" max_timeout)
  if systemd-detect-virt --quiet --container; then
    echo "this host is a container, and SBD would reset the machine that runs it. Fix: set fencing.method to power"
  elif [[ ! -c $1 ]]; then
    echo "there is no watchdog device $1. Fix: enable it in the firmware and name its driver in /etc/modules, or set fencing.watchdogDevice"
  elif [[ $(watchdog_fact "$1" nowayout) == 1 ]]; then
    echo "$1 can't be stopped, so stopping SBD would reset the host. Fix: load its driver with nowayout=0"
  elif ((${most:-0} > 0 && most < $2)); then
    echo "$1 waits $most s at most. Fix: set fencing.watchdogSeconds to $most or less"
  elif [[ $(watchdog_fact "$1" state) == active ]] && ! systemctl is-active --quiet sbd.service; then
    echo "another program uses $1. Fix: stop the daemon watchdog, or remove RuntimeWatchdogSec from systemd's configuration"
  fi
}
