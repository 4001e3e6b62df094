#!/usr/bin/python3
"""Kill daemons that hang, so that systemd or Pacemaker starts them again.

Usage: watchdog.py FILE

FILE has the daemons of this host: {"NAME.service": {"seconds": 60, "url": "http://...", "peers": ["http://...", ...]}}.
With a URL, a daemon hangs if it answers nothing for so long, though it has answered before, and one of its peers on other hosts
answers: otherwise what they all need is at fault. A `command` that asks the daemon is like a URL. Without either, it hangs if it uses
no CPU time. One that doesn't answer but uses CPU time is busy, and gets PATIENCE times as long. So does one whose command `needs` doesn't
end. Late answers count too. With a `pid_file`, only that process counts, not its unit. NAME@*.service is every instance. A daemon is
killed at once if its command `kill_if` succeeds. The command `wake` makes an idle daemon use CPU time. A busy daemon gets at
least `busy_seconds`.
"""

import glob
import http.client
import json
import os
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import urllib.parse
from concurrent import futures

# It is looked at so often before it counts as hanging. Looks are counted, not seconds: after a pause of the whole host all is quiet.
LOOKS = 3
PATIENCE = 6
# Seconds between two runs of `kill_if`, at most.
URGENT = 5 * int(os.environ.get("TIME_FACTOR", "1"))
SLICE = "/sys/fs/cgroup/system.slice"
TLS = "/etc/ssl/openstack-ha"


def answers(question, seconds):
    """Any answer will do: what the service thinks of its own health is HAProxy's business."""
    if isinstance(question, list):
        try:
            subprocess.run(question, capture_output=True, check=False, timeout=seconds)
            return True
        except subprocess.TimeoutExpired:
            return False
        except FileNotFoundError:
            # A new host is still installing it. A daemon that can't be asked doesn't count as hanging.
            return True
    where = urllib.parse.urlsplit(question)
    connection = http.client.HTTPConnection(where.hostname, where.port, timeout=seconds)
    try:
        if where.scheme == "https":
            context = ssl.create_default_context(cafile=f"{TLS}/trust-controllers.pem")
            context.load_cert_chain(f"{TLS}/controller-root.pem")
            connection = http.client.HTTPSConnection(where.hostname, where.port, timeout=seconds, context=context)
        connection.request("GET", where.path or "/")
        connection.getresponse()
        return True
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


def succeeds(command, seconds, if_late=False):
    try:
        return subprocess.run(command, capture_output=True, check=False, timeout=seconds).returncode == 0
    except subprocess.TimeoutExpired:
        return if_late
    except OSError:
        return False


def template_slice(name):
    """Where systemd puts the instances of a template unit."""
    return "system-" + name.partition("@")[0].replace("-", r"\x2d") + ".slice"


def instances(name):
    if "*" not in name:
        return [name]
    return [os.path.basename(path) for path in glob.glob(f"{SLICE}/{template_slice(name)}/{name}")]


class Daemon:
    def __init__(self, name, seconds, url=None, command=None, needs=None, kill_if=None, wake=None, peers=(), pid_file=None, busy_seconds=0):
        self.name, self.seconds, self.question, self.peers, self.pid_file = name, seconds, url or command, peers, pid_file
        self.needs, self.kill_if, self.wake = needs, kill_if, wake
        self.busy_seconds = busy_seconds
        self.group = SLICE + (f"/{name}" if "@" not in name else f"/{template_slice(name)}/{name}")

    def run(self):
        """What identifies the run that goes on, and its CPU time."""
        if self.pid_file:
            with open(self.pid_file, encoding="ascii") as file:
                pid = int(file.read())
            used = []
            for thread in os.listdir(f"/proc/{pid}/task"):
                with open(f"/proc/{pid}/task/{thread}/schedstat", encoding="ascii") as file:
                    used.append(int(file.read().split()[0]))
            return pid, sum(used)
        with open(f"{self.group}/cgroup.procs", encoding="ascii") as file:
            if not file.read(1):
                raise FileNotFoundError(self.group)
        with open(f"{self.group}/cpu.stat", encoding="ascii") as file:
            return os.stat(self.group).st_ino, int(file.readline().split()[1])

    def kill(self, why):
        """Returns whether it worked."""
        print(f"{self.name} {why}; killed", flush=True)
        try:
            if self.pid_file:
                os.kill(self.run()[0], signal.SIGKILL)
            else:
                # systemd ends the unit's other processes as the unit wants it: libvirt's servers stay.
                subprocess.run(["systemctl", "kill", "--kill-whom=main", "--signal=SIGKILL", self.name], check=True, timeout=30)
            return True
        except (OSError, ValueError, subprocess.SubprocessError) as error:
            print(f"{self.name}: {error}; next try in {self.seconds / LOOKS:.0f} s", flush=True)
            return False

    def sleep(self, until: float) -> None:
        """Ends early if the daemon must stop."""
        while self.kill_if and until - time.monotonic() > URGENT:
            time.sleep(URGENT)
            if succeeds(self.kill_if, URGENT):
                return
        time.sleep(max(0.0, until - time.monotonic()))

    def watch(self):
        pause = self.seconds / LOOKS
        known = before = None
        silent = idle = 0
        # Questions stay open over several looks: an overloaded daemon answers all of them, but each one late.
        pool, asked = futures.ThreadPoolExecutor(PATIENCE * LOOKS + 1), set()
        while True:
            began = time.monotonic()
            if self.question:
                asked.add(pool.submit(answers, self.question, PATIENCE * self.seconds))
            woken = self.wake is None or succeeds(self.wake, pause, if_late=True)
            useful = self.needs is None or answers(self.needs, pause)
            self.sleep(began + pause)
            ended, asked = futures.wait(asked, timeout=0)
            answered = any(each.result() for each in ended)
            try:
                run, used = self.run()
            except (OSError, ValueError):
                known = None
                continue
            if self.kill_if and run == known and succeeds(self.kill_if, pause):
                self.kill(f"must stop: {' '.join(self.kill_if)}")
                continue
            idle = idle + 1 if woken and used == before else 0
            before = used
            if useful and (answered or not self.question and idle == 0):
                known, silent = run, 0
                continue
            silent += 1
            if run != known or silent < LOOKS or idle < LOOKS and silent < max(PATIENCE * LOOKS, self.busy_seconds / pause):
                continue
            if self.peers and not any(answers(peer, pause) for peer in self.peers):
                continue
            what = "no answer" if self.question else "no CPU time used" if useful else f"no answer to {self.needs[0]}"
            if self.kill(f"hangs: {what} for {silent * pause:.0f} s"):
                known = None


def main():
    with open(sys.argv[1], encoding="utf-8") as file:
        daemons = json.load(file)
    threads = {}
    systemd = os.environ.get("NOTIFY_SOCKET")
    while all(thread.is_alive() for thread in threads.values()):
        for options, name in [(options, each) for name, options in daemons.items() for each in instances(name)]:
            if name not in threads:
                threads[name] = threading.Thread(target=Daemon(name, **options).watch, daemon=True)
                threads[name].start()
        if systemd:
            with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notify:
                notify.sendto(b"READY=1\nWATCHDOG=1", systemd)
        time.sleep(5)
    sys.exit("a thread ended")


if __name__ == "__main__":
    main()
