#!/usr/bin/env python3
"""Copy a release's environment to a host, unless it is there. Usage: send.py PATH_ON_HOST LOCK_FILE [PATCH...] < CONNECTION

CONNECTION is that of a remote command of Pulumi, as JSON.
"""

import json
import shlex
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from build import archive  # noqa: E402

# For 500 MB over a slow link, while other hosts get theirs. Chosen. Pulumi's own limit would not end ssh.
LIMIT_SECONDS = 3600
# It gets its name when it is whole.
UNPACK = """umask 022; mkdir -p "${0%/*}"; exec 9<"${0%/*}"; flock 9; [ ! -d "$0" ] || exit 0
rm -rf "$0.part"; mkdir "$0.part"; tar -xz --no-same-owner --no-same-permissions -C "$0.part"; sync -f "$0.part"; mv -T "$0.part" "$0"
"""


def ssh_config(folder: Path, name: str, connection: dict[str, Any]) -> str:
    (folder / name).touch(0o600)
    (folder / name).write_text(connection["privateKey"])
    (folder / f"{name}.known").write_text(f"{name} {connection['hostKey']}\n")
    return f"""Host {name}
HostName {connection["host"]}
Port {connection.get("port", 22)}
User {connection.get("user", "root")}
HostKeyAlias {name}
IdentityFile "{folder / name}"
IdentitiesOnly yes
UserKnownHostsFile "{folder / name}.known"
StrictHostKeyChecking yes
BatchMode yes
ConnectTimeout 60
ServerAliveInterval 60
""" + (f"ProxyJump bastion\n{ssh_config(folder, 'bastion', connection['proxy'])}" if "proxy" in connection else "")


def main(home: Path, lock: Path, *patches: Path) -> None:
    connection = json.load(sys.stdin)
    address = connection["host"]

    def on_host(*command: str, stdin: Any = subprocess.DEVNULL) -> int:
        sudo = [] if connection.get("user", "root") == "root" else ["sudo", "-n"]
        with tempfile.TemporaryDirectory() as folder:
            config = Path(folder, "config")
            config.write_text(ssh_config(Path(folder), "host", connection))
            ssh = ["ssh", "-F", str(config), "host", shlex.join([*sudo, *command])]
            try:
                code = subprocess.run(ssh, stdin=stdin, check=False, timeout=LIMIT_SECONDS).returncode
            except subprocess.TimeoutExpired:
                sys.exit(f"expected {home} on {address} within {LIMIT_SECONDS} s, got no result. Fix: check its disk, then ./cloud up")
        if code == 255:
            sys.exit(f"{address} does not answer, see the error above. Fix: start it, then run ./cloud up again")
        return code

    if on_host("test", "-d", str(home)) == 0:
        return
    with archive(home, lock, patches).open("rb") as packed:
        if on_host("sh", "-ec", UNPACK, str(home), stdin=packed):
            sys.exit(f"expected {home} on {address}, got the error above. Fix: see that it has 2 GiB free, then ./cloud up")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
