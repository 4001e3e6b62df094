#!/usr/bin/python3
"""Keep a host that is cut off from the majority away from the addresses that the majority takes over (docs/decisions/0075).

Usage: self_fencing.py FILE

While it reaches no majority, the host passes no packet of a server or router, and doesn't answer at the VIPs. That ends when the
majority answers again. But if instance HA has put it on Ceph's blocklist meanwhile, its servers run elsewhere, and it reboots.

Its port tells instance HA whether the host is clean: neither nova-compute nor a server runs. It takes no input.
"""

import json
import select
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import blocklist

Config = dict[str, Any]

LOOK_SECONDS = 2
# Both silences end by themselves unless each look renews them, so nothing outlasts this program.
RENEW_SECONDS = 60
COOKIE = "cookie=0x5e1ffe9ce"
VIPS = """
table arp openstack_ha_cut_off
delete table arp openstack_ha_cut_off
table arp openstack_ha_cut_off {
    set vips { type ipv4_addr; timeout %ds; elements = { %s } }
    chain hide { type filter hook output priority filter; arp saddr ip @vips drop; }
}
"""


def log(text: str) -> None:
    print(text, flush=True)


def run(*command: str, text: str = "", good: tuple[int, ...] = (0,)) -> str:
    done = subprocess.run(command, input=text, capture_output=True, text=True, check=False, timeout=20)
    if done.returncode not in good:
        raise OSError(f"expected {command[0]} to succeed, got: {done.stderr.strip()}")
    return done.stdout


def reaches(group: Config) -> bool:
    alive = run("fping", "--alive", "--retry=1", "--timeout=400", *group["addresses"], good=(0, 1, 2))
    return bool(len(alive.split()) >= group["least"])


def hide_vips(config: Config, hide: bool) -> None:
    rules = VIPS % (RENEW_SECONDS, ", ".join(config["vips"]))
    run("nft", "--file", "-", text=rules if hide else rules.partition("table arp openstack_ha_cut_off {")[0])


def stop_packets(_: Config, stop: bool) -> None:
    """Servers, tunnels and physical networks all enter by this table."""
    flow = ["add-flow", "br-int", f"{COOKIE},table=0,priority=65535,hard_timeout={RENEW_SECONDS},actions=drop"]
    run("ovs-ofctl", "--protocols=OpenFlow15", *(flow if stop else ["del-flows", "br-int", f"{COOKIE}/-1"]))


def is_clean() -> bool:
    """On a host that is cut off from Ceph, nova-compute doesn't get past the check before its start."""
    nova = run("systemctl", "show", "--property=MainPID", "--value", "nova-compute.service")
    return nova.strip() == "0" and not run("pgrep", "^qemu-(system|kvm)", good=(0, 1))


def reboot_if_replaced(config: Config) -> None:
    """Raises an error if Ceph doesn't answer."""
    if config["storage"] and not is_clean() and config["storage"] in blocklist.listed("cinder"):
        log("this host is on Ceph's blocklist, so its servers run elsewhere: it reboots")
        # At an orderly stop, it would wait for servers that have no disks.
        run("systemctl", "reboot", "--force")
        sys.exit()


class Silence:
    """Begins when the host has been out of touch for some seconds."""

    def __init__(self, what: str, switch: Callable[[Config, bool], None]) -> None:
        self.what, self.switch = what, switch
        self.in_touch = time.monotonic()
        self.is_on = False

    def look(self, config: Config, is_in_touch: bool, may_end: Callable[[], bool] = lambda: True) -> None:
        if is_in_touch:
            self.in_touch = time.monotonic()
        if self.is_on and is_in_touch and may_end():
            self.switch(config, False)
            self.is_on = False
            log(f"the majority answers: {self.what} are back")
        elif self.is_on or time.monotonic() > self.in_touch + config["seconds"]:
            if not self.is_on:
                log(f"no majority answers: {self.what} are silenced")
            self.is_on = True
            self.switch(config, True)


def attempt(work: Callable[..., None], *arguments: object) -> bool:
    try:
        work(*arguments)
    except Exception as error:  # Ceph's library has errors of its own.
        log(f"{type(error).__name__}: {error}")
        return False
    return True


def answer(listener: socket.socket, config: Config) -> None:
    connection, _ = listener.accept()
    with connection:
        connection.sendall(b"clean\n" if is_clean() else b"running\n")
    reboot_if_replaced(config)


def look(config: Config, vips: Silence, packets: Silence) -> None:
    has_votes = reaches(config["voters"])
    if config["vips"]:
        attempt(vips.look, config, has_votes)
    if config["has_switch"]:
        # A fault of the management network alone must not stop the servers.
        is_in_touch = has_votes or any(map(reaches, config["others"]))
        attempt(packets.look, config, is_in_touch, lambda: attempt(reboot_if_replaced, config))
        # No controller can ask this host then.
        if is_in_touch and not has_votes:
            attempt(reboot_if_replaced, config)


def main() -> None:
    def read() -> Config:
        """At each look, so a new host restarts nothing."""
        return dict(json.loads(Path(sys.argv[1]).read_text(encoding="utf-8")))

    vips, packets = Silence("its VIPs", hide_vips), Silence("its servers and routers", stop_packets)
    with socket.create_server(tuple(read()["listen"])) as listener:
        while True:
            if select.select([listener], [], [], LOOK_SECONDS)[0]:
                attempt(answer, listener, read())
            attempt(look, read(), vips, packets)


if __name__ == "__main__":
    main()
