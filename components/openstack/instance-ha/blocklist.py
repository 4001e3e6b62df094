"""Whole hosts in Ceph's blocklist. No client at such an address can read or write. The host's OSDs and monitor work on."""

import json
import re

SECONDS = "5"
# Ceph has no entry without an end, and its default is an hour.
TEN_YEARS = 10 * 365 * 24 * 3600.0


def ask(user: str, **command: object) -> str:
    # It takes 20 MB of memory, and most hosts never ask.
    import rados

    with rados.Rados(rados_id=user, conffile="", conf={"client_mount_timeout": SECONDS, "rados_mon_op_timeout": SECONDS}) as cluster:
        failed, answer, reason = cluster.mon_command(json.dumps(command), b"")
    if failed:
        raise OSError(-failed, f"expected Ceph to answer {command['prefix']}, got: {reason}")
    return str(answer.decode())


def listed(user: str) -> set[str]:
    """Other entries name one client, by a port or a nonce."""
    return set(re.findall(r"^([\d.]+):0/0 ", ask(user, prefix="osd blocklist ls"), re.MULTILINE))


def add(user: str, address: str) -> None:
    ask(user, prefix="osd blocklist", blocklistop="add", addr=f"{address}:0/0", expire=TEN_YEARS)


def remove(user: str, address: str) -> None:
    ask(user, prefix="osd blocklist", blocklistop="rm", addr=f"{address}:0/0")
