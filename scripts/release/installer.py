"""uv, set up to resolve and install for the hosts, whatever this machine is."""

import contextlib
import fcntl
import hashlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
CACHE = Path(os.getenv("OPENSTACK_HA_CACHE") or Path(os.getenv("XDG_CACHE_HOME") or Path.home() / ".cache", "openstack-ha"), "release")
# Debian 13's.
PYTHON = "3.13"


def run(fix: str, *command: str | Path) -> str:
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode:
        sys.exit(f"{Path(command[0]).name} failed: {(done.stderr or done.stdout).strip()}\nFix: {fix}")
    return done.stdout


@contextlib.contextmanager
def alone(name: str) -> Iterator[None]:
    """Wait for other processes that create the same thing in the cache."""
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(CACHE / f"{name}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def uv_pip(*arguments: str | Path) -> str:
    pinned = HERE / "uv.txt"
    folder = CACHE / f"uv-{hashlib.sha256(pinned.read_bytes()).hexdigest()[:8]}"
    reach = "check the lock file, and that this machine reaches PyPI. For a mirror, set PIP_INDEX_URL"
    with alone("uv"):
        if not (folder / "installed").exists():
            run("install python3-venv", sys.executable, "-m", "venv", "--clear", folder)
            run(reach, folder / "bin/pip", "install", "--only-binary", ":all:", "--requirement", pinned)
            (folder / "installed").touch()
    if mirror := os.getenv("PIP_INDEX_URL"):
        os.environ.setdefault("UV_DEFAULT_INDEX", mirror)
    hosts = ["--python", sys.executable, "--python-version", PYTHON, "--python-platform", "x86_64-manylinux_2_40"]
    return run(reach, folder / "bin/uv", "pip", *arguments, *hosts)
