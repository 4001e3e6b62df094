"""Apply a site's patches, those of `updates.patches`, to an environment."""

import os
import shutil
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path


def git_apply(site: Path, patch: bytes, *options: str) -> subprocess.CompletedProcess[bytes]:
    """Upstream's patches also change tests, documents and release notes, which an environment doesn't have."""
    packages = [f"--include={each.name}/*" for each in site.iterdir() if each.is_dir() and each.name not in {"doc", "docs", "tests"}]
    command = ["git", "apply", "--exclude=*/tests/*", *packages, *options]
    # In a repository, git would take the paths from its top folder, and skip them all.
    alone = {**os.environ, "GIT_DIR": os.devnull}
    return subprocess.run(command, cwd=site, env=alone, input=patch, capture_output=True, check=False)


def apply_fix(site: Path, file: Path) -> None:
    patch = file.read_bytes().replace(b"\r\n", b"\n")
    if not git_apply(site, patch, "--numstat").stdout:
        sys.exit(f"{file}: expected changes of a package, such as a/glance/common/utils.py, got none. Fix: use the output of git diff")
    done = git_apply(site, patch)
    if done.returncode == 0:
        return
    if git_apply(site, patch, "--reverse", "--check").returncode == 0:
        print(f"warning: the lock file's version has {file} already. Fix: remove it from updates.patches", file=sys.stderr)
        return
    reason = done.stderr.decode(errors="replace").strip().splitlines()[0].removeprefix("error: ")
    sys.exit(f"{file} doesn't fit the lock file's version: {reason}. Fix: take the patch for this release, or remove it if that has the fix")


def apply_fixes(site: Path, patches: Sequence[Path]) -> None:
    if patches and not shutil.which("git"):
        sys.exit("expected git on this machine, for updates.patches, got none. Fix: install git")
    for file in patches:
        apply_fix(site, file)
