"""Apply a site's patches, those of `updates.patches`, to an environment."""

import os
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

# Upstream's patches also change these, and some packages install folders of such names.
NOT_CODE = {"bin", "doc", "docs", "etc", "releasenotes", "tests"}
WITHOUT_TESTS = ("--exclude=*/test/*", "--exclude=*/tests/*", "--exclude=*/tests.py")


def git_apply(site: Path, file: Path, *options: str) -> subprocess.CompletedProcess[bytes]:
    """Apply what a patch changes in the packages that are there."""
    if not shutil.which("git"):
        sys.exit("expected git on this machine, for updates.patches, got none. Fix: install git")
    packages = [f"--include={each.name}{'/*' if each.is_dir() else ''}" for each in site.iterdir() if each.name not in NOT_CODE]
    command = ["git", "apply", "--whitespace=nowarn", *WITHOUT_TESTS, *packages, *options]
    # In a repository, git would take the paths from its top folder, and skip them all.
    alone = {**os.environ, "GIT_DIR": os.devnull}
    return subprocess.run(command, cwd=site, env=alone, input=file.read_bytes().replace(b"\r\n", b"\n"), capture_output=True, check=False)


def complaint(done: subprocess.CompletedProcess[bytes]) -> str:
    return done.stderr.decode(errors="replace").partition("\n")[0].removeprefix("error: ")


def concerns(site: Path, file: Path) -> bool:
    done = git_apply(site, file, "--numstat")
    if done.returncode:
        sys.exit(f"{file.name}: {complaint(done)}. Fix: save it again, as git diff prints it")
    return bool(done.stdout)


def try_fix(site: Path, file: Path) -> str:
    """Return why it doesn't fit. Empty if the code now has it."""
    done = git_apply(site, file)
    if done.returncode == 0:
        return ""
    if git_apply(site, file, "--reverse", "--check").returncode == 0:
        print(f"warning: the lock file's version has {file.name} already. Fix: remove it from updates.patches", file=sys.stderr)
        return ""
    return f"{file.name} doesn't fit ({complaint(done)}). Fix: adapt it, or remove it from updates.patches if that version has the fix"


def apply_fixes(site: Path, patches: Sequence[Path]) -> None:
    for file in patches:
        if not concerns(site, file):
            sys.exit(f"{file.name}: expected changes of a package, such as a/glance/common/utils.py, got none. Fix: correct its paths")
        if reason := try_fix(site, file):
            sys.exit(f"with the lock file's version, {reason}")
