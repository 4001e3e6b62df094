#!/usr/bin/python3 -IS
"""End the SSH connection that was opened for a process, once its result is delivered. Usage: disconnect.py PID

Pulumi's command plugin closes no connection before the update ends, and each keeps processes of sshd on the host.
This returns at once, and waits in the background. If in doubt, it leaves the connection open.
"""

import os
import signal
import sys
import time

# A connection that is older than its command by more than sshd's LoginGraceTime was opened for something else.
LOGIN_SECONDS = 120
# Looks at the connection, one each second, and how many in a row must find it unused. Both are chosen.
LOOKS, UNUSED_LOOKS = 300, 2
OPEN_AND_EMPTY = "01 00000000:00000000"


class Process:
    def __init__(self, pid: int) -> None:
        with open(f"/proc/{pid}/stat", encoding="utf-8", errors="replace") as stat:
            head, _, tail = stat.read().rpartition(")")
        fields = tail.split()
        self.pid, self.name = pid, head.partition("(")[2]
        self.sleeps, self.parent, self.has_terminal = fields[0] == "S", int(fields[1]), fields[4] != "0"
        self.started = int(fields[19]) / os.sysconf("SC_CLK_TCK")


def open_files(pid: int) -> dict[str, str]:
    return {name: os.readlink(f"/proc/{pid}/fd/{name}") for name in os.listdir(f"/proc/{pid}/fd")}


def has_children(pid: int) -> bool:
    for name in filter(str.isdigit, os.listdir("/proc")):
        try:
            if Process(int(name)).parent == pid:
                return True
        except (FileNotFoundError, ProcessLookupError):
            continue
    return False


def tcp_sockets(pid: int, files: set[str]) -> list[str]:
    """Of each TCP socket among the files: its state, the bytes that the peer has not acknowledged, and those that are unread."""
    queues = []
    for table in filter(os.path.exists, (f"/proc/{pid}/net/tcp", f"/proc/{pid}/net/tcp6")):
        with open(table, encoding="ascii") as rows:
            queues += [f"{row[3]} {row[4]}" for row in map(str.split, rows) if f"socket:[{row[9]}]" in files]
    return queues


def is_unused(sshd: int, output: set[str]) -> bool:
    """It has read the command's output, sent it all, and serves no other command and no forwarded port."""
    files = set(open_files(sshd).values())
    return not files & output and not has_children(sshd) and Process(sshd).sleeps and tcp_sockets(sshd, files) == [OPEN_AND_EMPTY]


def detach() -> None:
    """sshd reports the end of a command only when its output is closed."""
    if os.fork():
        os._exit(0)
    os.setsid()
    nothing = os.open(os.devnull, os.O_RDWR)
    for stream in range(3):
        os.dup2(nothing, stream)


def main(pid: int) -> None:
    command = Process(pid)
    while (sshd := Process(command.parent)).name == "sudo":
        command = sshd
    if sshd.name not in ("sshd", "sshd-session") or command.has_terminal or command.started - sshd.started > LOGIN_SECONDS:
        return
    # Unlike its number, this never means another process.
    handle = os.pidfd_open(sshd.pid)
    output = {file for stream, file in open_files(command.pid).items() if stream in ("1", "2")}
    detach()
    unused = 0
    for _ in range(LOOKS):
        time.sleep(1)
        unused = unused + 1 if is_unused(sshd.pid, output) else 0
        if unused == UNUSED_LOOKS:
            signal.pidfd_send_signal(handle, signal.SIGTERM)
            return


if __name__ == "__main__":
    try:
        main(int(sys.argv[1]))
    except (FileNotFoundError, ProcessLookupError, PermissionError):
        # The connection has ended by itself, or is not ours to end.
        sys.exit(0)
