"""Build a release's Python environment for the hosts. If its content changes, raise RECIPE in components/release/environment.ts.

Usage: build.py PATH_ON_HOST LOCK_FILE [PATCH...]. It prints the path of the archive.
"""

import os
import re
import shutil
import subprocess
import sys
import tarfile
from collections.abc import Sequence
from pathlib import Path

from fixes import apply_fixes
from installer import CACHE, HERE, PYTHON, alone, run, uv_pip

SITE = f"lib/python{PYTHON}/site-packages"
COMPILED = f".cpython-{PYTHON.replace('.', '')}-x86_64-linux-gnu.so"
# These have to match the host's libraries, so they are links to Debian's. Without ovs/_json, Neutron reads OVN's data 8 times slower.
OF_HOST = [
    *(name + COMPILED for name in ("_ldap", "cephfs", "libvirtmod", "libvirtmod_qemu", "ovs/_json", "rados", "rbd")),
    *("MySQLdb", "ceph_argparse.py", "ldap", "ldappool", "ldapurl.py", "ldif.py", "libvirt.py", "libvirt_qemu.py"),
]
MANAGE = """#!python
import os
from django.core.management import execute_from_command_line
os.environ["DJANGO_SETTINGS_MODULE"] = "openstack_dashboard.settings"
execute_from_command_line()
"""
TRANSLATE = """
import pathlib, sys
sys.path.insert(0, sys.argv[1])
from babel.messages import mofile, pofile
for text in pathlib.Path(sys.argv[1]).glob("*/locale/*/LC_MESSAGES/django*.po"):
    with text.open("rb") as source, text.with_suffix(".mo").open("wb") as target:
        mofile.write_mo(target, pofile.read_po(source))
"""


def edit(file: Path, pattern: str, text: str) -> None:
    changed, count = re.subn(pattern, text, file.read_text(), flags=re.MULTILINE)
    if count != 1:
        sys.exit(f"expected {pattern} once in {file}, got it {count} times. Fix: use the last lock file that worked")
    file.write_text(changed)


def link(path: Path, target: str) -> None:
    path.unlink(missing_ok=True)
    path.symlink_to(target)


def programs(root: Path, home: Path) -> None:
    (root / "bin/horizon-manage").write_text(MANAGE)
    for file in (root / "bin").iterdir():
        # For a long path, the installer writes three lines that start Python from a shell.
        file.write_bytes(re.sub(rb"\A#!(.*python.*|/bin/sh\n\'\'\'exec'.*\n.*)", f"#!{home}/bin/python3".encode(), file.read_bytes()))
        file.chmod(0o755)
    for name in ("python", "python3"):
        link(root / "bin" / name, f"/usr/bin/python{PYTHON}")
    (root / "pyvenv.cfg").write_text("home = /usr/bin\ninclude-system-site-packages = false\n")


def root_helpers(root: Path, home: Path) -> None:
    """With Debian's rootwrap.conf, a new daemon would start the old privsep-helper."""
    with open(root / "etc/sudoers", "w", encoding="utf-8") as sudoers:
        for name in ("cinder", "neutron", "nova"):
            conf = f"etc/{name}/rootwrap.conf"
            edit(root / conf, "^exec_dirs=", f"exec_dirs={home}/bin,")
            edit(root / conf, "^filters_path=", f"filters_path={home}/etc/{name}/rootwrap.d,")
            print(f"{name} ALL = (root) NOPASSWD: /usr/bin/{name}-rootwrap {home}/{conf} *", file=sudoers)


def dashboard(site: Path) -> None:
    own = site / "openstack_dashboard"
    shutil.rmtree(own / "local/local_settings.d")
    for name in ("local_settings.py", "local_settings.d"):
        link(own / "local" / name, f"/etc/openstack-dashboard/{name}")
    for policies in {file.parent for file in site.glob("*/conf/*_policy.yaml")} - {own / "conf"}:
        shutil.copytree(policies, own / "conf", dirs_exist_ok=True)
    run("use Python 3.15 or newer", sys.executable, "-B", "-c", TRANSLATE, site)


def build(root: Path, home: Path, lock: Path, patches: Sequence[Path]) -> None:
    site = root / SITE
    uv_pip(
        "install",
        "--requirements",
        lock,
        "--build-constraints",
        lock,
        "--require-hashes",
        "--no-deps",
        "--link-mode=copy",
        "--target",
        site,
    )
    for name in ("bin", "etc"):
        (site / name).rename(root / name)
    for tests in site.glob("*/tests/unit"):
        shutil.rmtree(tests)
    for name in OF_HOST:
        link(site / name, f"/usr/lib/python3/dist-packages/{name}")
    apply_fixes(site, patches)
    run("let ./cloud update --lock write the lock file, and check updates.patches", sys.executable, HERE.parent / "lib/patched.py", site)
    programs(root, home)
    root_helpers(root, home)
    dashboard(site)
    # Otherwise each host does it. Some packages have templates that don't compile.
    if sys.version.startswith(f"{PYTHON}."):
        subprocess.run([sys.executable, "-W", "ignore", "-m", "compileall", "-qq", "-j0", "-d", home / SITE, site], check=False)


def archive(home: Path, lock: Path, patches: Sequence[Path] = ()) -> Path:
    """Return the packed environment for this path on the hosts. The first caller builds it."""
    packed = CACHE / f"{home.name}.tar.gz"
    work = CACHE / home.name
    with alone(home.name):
        if not packed.exists():
            os.umask(0o022)
            shutil.rmtree(work, ignore_errors=True)
            build(work / "root", home, lock, patches)
            with tarfile.open(work / "packed", "w:gz", compresslevel=1, format=tarfile.GNU_FORMAT) as file:
                file.add(work / "root", ".")
            (work / "packed").rename(packed)
            shutil.rmtree(work)
    return packed


if __name__ == "__main__":
    print(archive(Path(sys.argv[1]), Path(sys.argv[2]), [Path(each) for each in sys.argv[3:]]))
