#!/usr/bin/python3
"""Run one step of the plan on this host: openstack-ha-step [--only=STEPS | --check | --bake | --secrets] < document.json

A step's document is JSON: its place (service, stage, host), its files, the parameters and names of secrets that it uses,
and a shell script for what is not a file. It never holds a secret: files have ${secret:NAME} placeholders, which are
filled in here from the host's secrets.

  (no option)  apply; one line on stdout lists the changes. The output of a few scripts follows. The document may be a list,
               which is applied in its order, up to the first step that fails
  --only=STEPS apply only these steps of a list, such as nova-compute-configure,nova-compute-start
  --check      change nothing; print the differences as JSON; exit 0 without and 3 with differences. The document may be
               a list, which is checked in parallel. Kinds of differences: file, directory, state (what the script would
               do), health (the service's check fails), error (the step cannot be checked). A document with "within" is
               given up so many seconds after the list has begun, so that those that hang don't cost the others' results
  --bake       apply in an image that is being built, without a service manager
  --secrets    read {"name": {"version": 1, "value": "..."}} and replace the host's secrets

Exit codes: 0 done, 1 failed (one line on stderr: what was expected, what was found, how to fix it), 3 differences.
Needs Debian 13's python3 with its standard library, and the shell functions beside it.
"""

import concurrent.futures
import contextlib
import difflib
import errno
import fcntl
import grp
import hashlib
import json
import os
import pwd
import re
import select
import shutil
import signal
import stat
import subprocess
import sys
import tempfile
import time

# openstack-ha-step's own folders; the environment overrides exist for the tests, which run it unprivileged.
ETC = os.environ.get("OPENSTACK_HA_ETC", "/etc/openstack-ha")
LIB = os.environ.get("OPENSTACK_HA_LIB", "/usr/local/lib/openstack-ha")
LOG = os.environ.get("OPENSTACK_HA_LOG", "/var/log/openstack-ha")
RUN = os.environ.get("OPENSTACK_HA_RUN", "/run/openstack-ha")
STATE = os.environ.get("OPENSTACK_HA_STATE", "/var/lib/openstack-ha")
STORE = os.path.join(ETC, "secrets.json")
# Digest of the store as written last, to notice an edit by hand.
STORE_NOTE = f"{STORE}.sha256"
PLACEHOLDER = re.compile(r"\$\{secret:([a-z0-9-]+)\}")
SHARED = re.compile(r"\$\{shared:(\w+)\}")
DIFFERS = 3
# A run that lost its connection goes on until the step's timeout. The run that repeats it waits so long, and these seconds more.
LOCK_MARGIN = 30
# A longer log is rotated; one old log is kept.
LOG_BYTES = 1 << 20
# Neither follows a link. A file may be a pipe without a writer, hence NONBLOCK.
FOLDER = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW
FILE = os.O_RDONLY | os.O_NONBLOCK | os.O_NOFOLLOW


class StepError(Exception):
    """The operator sees the message as it is."""


def one_line(error):
    text = " ".join(str(error).split())
    return text if isinstance(error, StepError) else f"openstack-ha-step: {type(error).__name__}: {text}"


@contextlib.contextmanager
def opened(folder, path=None, make=False):
    """A descriptor of the folder, to work with in place of its path; errors name the path of what is in it."""
    handle = None
    try:
        handle = open_folder(folder, make)
        yield handle
    except OSError as error:
        if error.errno:
            error.filename = path or folder
        raise
    finally:
        if handle is not None:
            os.close(handle)


def open_folder(path, make):
    """Open one component after the other: a service account can put a link in a folder's place at any moment."""
    names = [name for name in path.split("/") if name]
    folder = os.open("/", FOLDER)
    for index, name in enumerate(names):
        above = folder
        try:
            link = link_of_root(above, name, os.path.join("/", *names[: index + 1]))
            if link:
                return open_folder(os.path.join("/", *names[:index], link, *names[index + 1 :]), make)
            try:
                folder = os.open(name, FOLDER, dir_fd=above)
            except FileNotFoundError:
                if not make:
                    raise
                with contextlib.suppress(FileExistsError):
                    os.mkdir(name, 0o755, dir_fd=above)
                folder = os.open(name, FOLDER, dir_fd=above)
        finally:
            os.close(above)
    return folder


def link_of_root(folder, name, path):
    """Where a link leads that only root can have made; None if it is not a link."""
    try:
        link = os.readlink(name, dir_fd=folder)
    except OSError:
        return None
    above, found = os.fstat(folder), os.stat(name, dir_fd=folder, follow_symlinks=False)
    # The tests run as another account.
    if {above.st_uid, found.st_uid} <= {0, os.geteuid()} and not above.st_mode & 0o022:
        return link
    raise OSError(
        f"{path}: expected a folder, got a link to {link} (uid {found.st_uid}) that others than root can change. "
        f"Fix: `rm {path}`; to keep the folder elsewhere, use a bind mount"
    )


def atomic_write(path, data, mode, uid=0, gid=0):
    """Write a file so that a reader, or a power loss, sees the old one or the new one and nothing between."""
    temporary = f".openstack-ha-{os.urandom(8).hex()}"
    with opened(os.path.dirname(path), path, make=True) as folder:
        try:
            handle = os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600, dir_fd=folder)
            with os.fdopen(handle, "wb") as out:
                out.write(data)
                out.flush()
                os.fchmod(out.fileno(), mode)
                if os.geteuid() == 0:
                    os.fchown(out.fileno(), uid, gid)
                os.fsync(out.fileno())
            os.replace(temporary, os.path.basename(path), src_dir_fd=folder, dst_dir_fd=folder)
        except BaseException:
            with contextlib.suppress(FileNotFoundError):
                os.unlink(temporary, dir_fd=folder)
            raise
        os.fsync(folder)


def load_store():
    try:
        with open(STORE, encoding="utf-8") as store:
            return json.load(store)
    except FileNotFoundError:
        return {}


def write_store():
    """--secrets: the store is replaced as a whole, so that a secret no longer used does not stay on the host."""
    wanted = json.load(sys.stdin)
    for name, secret in wanted.items():
        if not isinstance(secret.get("value"), str) or not isinstance(secret.get("version"), int):
            raise StepError(f"secret {name}: expected a version and a text value. Fix: run `./cloud up` again")
    by_hand = store_was_edited()
    present = {} if by_hand else load_store()
    # A step runs again for a new version. With another value under the same version, half of the services would get it.
    silent = sorted(
        name
        for name in wanted
        if name in present
        and present[name]["version"] == wanted[name]["version"]
        and present[name]["value"] != wanted[name]["value"]
    )
    if silent:
        raise StepError(
            f"secrets: got another value of {summary(silent)} under a version that this host has already. Fix: give "
            "each a new version in openstack-ha:secretVersions; if the seed was changed, restore it"
        )
    changed = sorted(
        name for name in set(wanted) | set(present) if wanted.get(name) != present.get(name)
    )
    if not changed and os.path.exists(STORE_NOTE) and store_is_private():
        return "unchanged"
    data = (json.dumps(wanted, indent=1, sort_keys=True) + "\n").encode()
    atomic_write(STORE, data, 0o600)
    atomic_write(STORE_NOTE, hashlib.sha256(data).hexdigest().encode() + b"\n", 0o600)
    if by_hand:
        return "changed: the store of secrets, which was edited by hand"
    return f"changed: {len(changed)} secrets ({summary(changed)})" if changed else "changed: the store of secrets"


def store_is_private():
    try:
        found = os.stat(STORE)
    except FileNotFoundError:
        return False
    return found.st_mode & 0o777 == 0o600 and found.st_uid == os.geteuid()


def store_was_edited():
    """Whether somebody else wrote the store since it was brought. One that is gone is not edited."""
    try:
        with open(STORE, "rb") as store, open(STORE_NOTE, encoding="ascii") as note:
            return hashlib.sha256(store.read()).hexdigest() != note.read().strip()
    except FileNotFoundError:
        return False


def summary(items, most=4):
    items = list(items)
    return ", ".join(items[:most]) + (f" and {len(items) - most} more" if len(items) > most else "")


class Step:
    def __init__(self, document, mode):
        self.document = document
        self.mode = mode
        self.check = mode == "check"
        where = document["step"]
        self.service, self.stage, self.host = where["service"], where["stage"], where["host"]
        self.timeout = int(where.get("timeout", 300))
        self.time_factor = int(where.get("timeFactor", 1))
        self.title = f"{self.service} {self.stage} on {self.host}"
        self.changes, self.differences, self.facts = [], [], []
        self.secrets = self.resolve_secrets(document.get("secrets", {}))
        self.log_path = os.path.join(LOG, f"{self.service}-{self.stage}.log")
        self.touched = []

    # -- secrets -------------------------------------------------------------------------------------------------

    def resolve_secrets(self, wanted):
        store = load_store() if wanted else {}
        values = {}
        for name, version in sorted(wanted.items()):
            found = store.get(name)
            if found is None or found["version"] != version:
                have = "none" if found is None else f"version {found['version']}"
                raise StepError(
                    f"{self.title}: expected secret {name} version {version} in {STORE}, got {have}. Fix: run `./cloud up`"
                )
            values[name] = found["value"]
        return values

    def fill(self, text, path):
        def value(match):
            name = match.group(1)
            if name not in self.secrets:
                raise StepError(f"{self.title}: {path} names secret {name}, which the step does not declare")
            return self.secrets[name]

        return PLACEHOLDER.sub(value, text)

    def mask(self, text):
        for name, value in self.secrets.items():
            if value:
                text = text.replace(value, f"<secret:{name}>")
        return text

    # -- log -----------------------------------------------------------------------------------------------------

    def log(self, text):
        if self.check:
            return
        with open(self.log_path, "a", encoding="utf-8") as log:
            log.write(time.strftime("%Y-%m-%dT%H:%M:%S%z ") + self.mask(text).rstrip("\n") + "\n")

    def rotate_log(self):
        with contextlib.suppress(FileNotFoundError):
            if os.path.getsize(self.log_path) > LOG_BYTES:
                os.replace(self.log_path, f"{self.log_path}.1")

    # -- files ---------------------------------------------------------------------------------------------------

    def owner_ids(self, spec, path):
        try:
            return pwd.getpwnam(spec.get("owner", "root")).pw_uid, grp.getgrnam(spec.get("group", "root")).gr_gid
        except KeyError as missing:
            raise StepError(
                f"{self.title}: {path}: expected owner {spec.get('owner', 'root')}:{spec.get('group', 'root')}, "
                f"got no such account ({missing}). Fix: install the package that creates it"
            ) from None

    def directories(self):
        for path, spec in sorted(self.document.get("directories", {}).items()):
            mode = int(spec.get("mode", "0755"), 8)
            uid, gid = self.owner_ids(spec, path)
            try:
                with opened(path) as folder:
                    found = os.fstat(folder)
                    if self.metadata_differs(found, mode, uid, gid):
                        self.note("directory", path, self.describe(found))
                        if not self.check:
                            self.own(folder, mode, uid, gid)
            except FileNotFoundError:
                self.note("directory", path, "missing")
                if not self.check:
                    with opened(path, make=True) as folder:
                        self.own(folder, mode, uid, gid)

    def purge(self):
        wanted = self.document.get("files", {})
        for path, spec in sorted(self.document.get("directories", {}).items()):
            if not spec.get("purge"):
                continue
            # In a check it may be missing.
            with contextlib.suppress(FileNotFoundError), opened(path) as folder:
                for name in sorted(os.listdir(folder)):
                    found = os.stat(name, dir_fd=folder, follow_symlinks=False)
                    if os.path.join(path, name) not in wanted and not stat.S_ISDIR(found.st_mode):
                        self.note("file", os.path.join(path, name), "present, expected absent")
                        self.changes.append(f"removed {name}")
                        if not self.check:
                            os.unlink(name, dir_fd=folder)

    @staticmethod
    def own(handle, mode, uid, gid):
        if os.geteuid() == 0:
            os.fchown(handle, uid, gid)
        # Last: another owner takes the special bits away.
        os.fchmod(handle, mode)

    @staticmethod
    def metadata_differs(found, mode, uid, gid):
        if found.st_mode & 0o7777 != mode:
            return True
        return os.geteuid() == 0 and (found.st_uid, found.st_gid) != (uid, gid)

    @staticmethod
    def describe(found):
        return f"mode {found.st_mode & 0o7777:04o} uid {found.st_uid} gid {found.st_gid}"

    def note(self, kind, what, detail):
        if self.check:
            self.differences.append({"kind": kind, "what": what, "found": self.mask(detail)})
        self.touched.append(what)

    def files(self):
        for path, spec in sorted(self.document.get("files", {}).items(), key=lambda item: (item[1].get("last", False), item[0])):
            data = self.fill(spec["content"], path).encode()
            mode = int(spec.get("mode", "0644"), 8)
            uid, gid = self.owner_ids(spec, path)
            try:
                with opened(os.path.dirname(path), path) as folder, os.fdopen(
                    os.open(os.path.basename(path), FILE, dir_fd=folder), "rb"
                ) as existing:
                    present, found = existing.read(), os.fstat(existing.fileno())
                    if present == data:
                        if self.metadata_differs(found, mode, uid, gid):
                            self.note("file", path, self.describe(found))
                            if not self.check:
                                # The content is the same, so no unit has to restart.
                                self.own(existing.fileno(), mode, uid, gid)
                                self.log(f"mode and owner of {path}")
                        continue
                difference = self.file_difference(path, present, data)
            except FileNotFoundError:
                difference = "missing"
            except OSError as error:
                if error.errno != errno.ELOOP:
                    raise
                difference = "a link"
            self.note("file", path, difference)
            if self.check:
                continue
            self.validate(spec, path, data)
            atomic_write(path, data, mode, uid, gid)
            self.log(f"wrote {path}")
        for path in sorted(self.document.get("absent", [])):
            with contextlib.suppress(FileNotFoundError), opened(os.path.dirname(path), path) as folder:
                os.stat(os.path.basename(path), dir_fd=folder, follow_symlinks=False)
                self.note("file", path, "present, expected absent")
                if not self.check:
                    os.unlink(os.path.basename(path), dir_fd=folder)
        files = [path for path in self.touched if path.startswith("/")]
        if files:
            self.changes.append(f"{len(files)} files ({summary(map(os.path.basename, files))})")

    def file_difference(self, path, present, data):
        """A diff for people. If the plan's file has secrets, the host's may have former ones in any line: it shows lines and
        plain options of the plan, and of all others a digest."""
        try:
            before, after = present.decode(), data.decode()
        except UnicodeDecodeError:
            return "other content"

        def key(line):
            return re.split(r"[=:]", line, maxsplit=1)[0].strip() if re.search(r"[=:]", line) else None

        plan = self.document["files"][path]["content"].splitlines()
        planned = dict(zip(after.splitlines(), plan))
        secret_keys = {key(line) for line in plan if PLACEHOLDER.search(line)}
        plain_keys = {key(line) for line in plan} - secret_keys - {None}
        known = set(plan)

        def shown(line):
            line = planned.get(line, line)
            if not secret_keys or line in known or key(line) in plain_keys:
                return line
            digest = hashlib.sha256(line.encode()).hexdigest()[:8]
            return f"{key(line)} <other value {digest}>" if key(line) in secret_keys - {None} else f"<other line {digest}>"

        named = [
            [PLACEHOLDER.sub(r"<secret:\1>", line) for line in side] for side in (map(shown, before.splitlines()), plan)
        ]
        lines = difflib.unified_diff(*named, f"{path} (host)", f"{path} (plan)", lineterm="", n=1)
        return "\n".join(list(lines)[:200])

    def validate(self, spec, path, data):
        command = spec.get("validate")
        if not command or self.mode == "bake":
            return
        folder = tempfile.mkdtemp(prefix="validate-", dir=RUN)
        try:
            candidate = os.path.join(folder, os.path.basename(path))
            with open(candidate, "wb") as out:
                out.write(data)
            done = subprocess.run(
                [part.replace("{}", candidate) for part in command],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=subprocess.STDOUT,
                timeout=60 * self.time_factor,
                check=False,
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            raise StepError(
                f"{self.title}: expected {command[0]} to check the new {path}, got: {error}. The old file stays"
            ) from None
        finally:
            shutil.rmtree(folder)
        if done.returncode != 0:
            output = self.mask(done.stdout.decode(errors="replace")).strip()
            self.log(output)
            raise StepError(
                f"{self.title}: {command[0]} refuses the new {path}, the old one stays: "
                f"{self.reason(output)}; log: {self.log_path}"
            )

    # -- script --------------------------------------------------------------------------------------------------

    def script(self):
        text = self.document.get("script")
        if not text:
            return
        folder = tempfile.mkdtemp(prefix="step-", dir=RUN)
        try:
            self.run_script(text, folder)
        finally:
            shutil.rmtree(folder)

    def run_script(self, text, folder):
        def put(name, content, mode=0o600):
            path = os.path.join(folder, name)
            with open(os.open(path, os.O_CREAT | os.O_WRONLY, mode), "w", encoding="utf-8") as out:
                out.write(content)
            return path

        os.mkdir(os.path.join(folder, "secrets"), 0o700)
        for name, value in self.secrets.items():
            put(f"secrets/{name}", value)
        put("params.json", json.dumps(self.document.get("params", {})))
        put("secret-versions.json", json.dumps(self.document.get("secrets", {})))
        for name in ("changes", "differences", "health", "facts", "error"):
            put(name, "")
        script = put("script", text)
        environment = {
            "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
            "HOME": "/root",
            "LC_ALL": "C.UTF-8",
            "DEBIAN_FRONTEND": "noninteractive",
            "STEP_DIR": folder,
            "STEP_ETC": ETC,
            "STEP_STATE": STATE,
            "STEP_MODE": self.mode,
            "STEP_SERVICE": self.service,
            "STEP_HOST": self.host,
            "TIME_FACTOR": str(self.time_factor),
        }
        shell = ["bash", "-c", f'set -euo pipefail; . {LIB}/lib.sh; . "$0"', script]
        # Into a file: a daemon that the script starts would hold a pipe open.
        output_path = os.path.join(folder, "output")
        with open(output_path, "wb") as output_file:
            process = subprocess.Popen(
                shell,
                stdin=subprocess.DEVNULL,
                stdout=output_file,
                stderr=subprocess.STDOUT,
                env=environment,
                cwd="/",
                start_new_session=True,
            )
        timed_out = not ends_within(process, self.timeout)
        if timed_out:
            os.killpg(process.pid, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(timeout=10)
            # Nothing of it may run beside the step that repeats this one.
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
        process.wait()
        with open(output_path, encoding="utf-8", errors="replace") as output_file:
            output = output_file.read()
        if output.strip():
            self.log(output)

        def lines(name):
            with open(os.path.join(folder, name), encoding="utf-8") as noted:
                return [line for line in self.mask(noted.read()).splitlines() if line]

        self.changes += lines("changes")
        self.differences += [
            {"kind": kind, "what": self.service, "found": line}
            for kind, name in (("state", "differences"), ("health", "health"))
            for line in lines(name)
        ]
        self.facts += lines("facts")
        error = " ".join(lines("error"))
        if timed_out and self.check:
            raise StepError(f"{self.title}: no result after {self.timeout} s" + (f" ({error})" if error else ""))
        if timed_out:
            raise StepError(
                f"{self.title}: not done after {self.timeout} s ({error or self.last(output)}). "
                f"Fix: see {self.log_path} on the host, then run `./cloud up` again"
            )
        if process.returncode != 0:
            # A check writes no log.
            where = "" if self.check else f"; log: {self.log_path}"
            raise StepError(f"{self.title}: {error or self.last(output)}{where}")

    def reason(self, output):
        """The lines of a checker's output that say why: some print their whole manual after them."""
        lines = [line.strip() for line in self.mask(output).splitlines() if line.strip()]
        named = [
            line
            for line in lines
            if re.search(r"error|alert|fatal|invalid|unknown", line, re.IGNORECASE) and "exiting with status" not in line
        ]
        return "; ".join((named or lines[-1:])[:2])[:400] or "no output"

    def last(self, output):
        lines = [line for line in self.mask(output).splitlines() if line.strip()]
        return lines[-1][:400] if lines else "the script failed without output"

    # -- all of it -----------------------------------------------------------------------------------------------

    def run(self):
        for folder, mode in ((RUN, 0o700), (LOG, 0o750), (STATE, 0o755)):
            os.makedirs(folder, mode=mode, exist_ok=True)
        with open(os.path.join(RUN, f"{self.service}.lock"), "w", encoding="utf-8") as lock:
            if not self.check:
                wait_for_lock(lock, self.timeout, f"{self.title}: another step of {self.service}")
                self.rotate_log()
            try:
                self.directories()
                self.files()
                # Last: a file is deleted after the one that replaces it is written.
                self.purge()
                self.script()
            except OSError as error:
                raise StepError(f"{self.title}: {error}") from error
        if self.check:
            return {
                "service": self.service,
                "stage": self.stage,
                "host": self.host,
                "differences": self.differences,
                "facts": self.facts,
            }
        line = "changed: " + ", ".join(self.changes) if self.changes else "unchanged"
        self.log(line)
        return "\n".join([line, *self.facts])


def wait_for_lock(lock, timeout, holder):
    seconds = timeout + LOCK_MARGIN
    end = time.monotonic() + seconds
    while True:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            return
        except BlockingIOError:
            if time.monotonic() > end:
                raise StepError(
                    f"{holder} still runs on this host after {seconds} s. Fix: wait for it to end, then run `./cloud up` again"
                ) from None
            time.sleep(0.2)


def ends_within(process: subprocess.Popen, seconds: float) -> bool:
    """Popen.wait would wake up 20 times a second, in each of a host's steps."""
    handle = os.pidfd_open(process.pid)
    try:
        return bool(select.select([handle], [], [], seconds)[0])
    finally:
        os.close(handle)


def detach():
    """Continue in a child with its own session; this process only waits for it.

    What kills the processes of a connection would kill the holder of the lock, and the script would go on beside the step
    that repeats it.
    """
    child = os.fork()
    if child:
        _, status = os.waitpid(child, 0)
        code = os.waitstatus_to_exitcode(status)
        if code < 0:
            sys.stderr.write(
                f"openstack-ha-step: expected the step to end, got signal {-code}. Fix: run `./cloud up` again\n"
            )
            code = 1
        sys.stderr.flush()
        disconnect()
        os._exit(code)
    os.setsid()


def disconnect() -> None:
    """Have the SSH connection ended after this process. The step's result stands, whether that works or not."""
    with contextlib.suppress(OSError):
        subprocess.run([os.path.join(LIB, "disconnect.py"), str(os.getpid())], check=False)


def is_abandoned(caller: int) -> bool:
    """Whether the result has no reader. A connection that ends sends no signal: sshd only closes the output."""
    output = select.poll()
    output.register(sys.stdout, select.POLLERR | select.POLLHUP)
    return os.getppid() != caller or bool(output.poll(0))


def main(arguments):
    # If the connection is lost, the step ends its work, and the repeated step finds it done.
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    os.umask(0o022)
    option, equals, names = " ".join(arguments).partition("=")
    mode = {"": "apply", "--only=": "apply", "--check": "check", "--bake": "bake", "--secrets": "secrets"}.get(option + equals)
    if mode is None:
        raise StepError("usage: openstack-ha-step [--only=STEPS | --check | --bake | --secrets] < document")
    if mode == "secrets":
        print(write_store(), flush=True)
        disconnect()
        return 0
    document = json.load(sys.stdin)
    if mode == "check":
        return check(document)
    detach()
    if isinstance(document, list):
        apply_all(document, names.split(",") if equals else None)
    else:
        print(Step(document, mode).run(), flush=True)
    return 0


def apply_all(documents: list[dict], only: list[str] | None) -> None:
    """One list at a time: one that lost its connection must not undo what the next one has done."""
    named = {"{service}-{stage}".format(**each["step"]): each for each in documents}
    steps = {name: Step(with_shared_texts(each), "apply") for name, each in named.items() if only is None or name in only}
    caller, lines = os.getppid(), []
    os.makedirs(RUN, mode=0o700, exist_ok=True)
    with open(os.path.join(RUN, "steps.lock"), "w", encoding="utf-8") as lock:
        for name, step in steps.items():
            wait_for_lock(lock, sum(each.timeout for each in steps.values()), f"{step.title}: an earlier list of steps")
            if is_abandoned(caller):
                raise StepError(f"{step.title}: not begun, because the update was cancelled")
            lines.append(f"{name}: {step.run()}")
    print("\n".join(lines) or "unchanged", flush=True)


def with_shared_texts(document: dict) -> dict:
    """In a large cloud, a script or file that many hosts have is named by its digest. The program has brought it just before."""
    for part, key in [(document, "script"), *((each, "content") for each in document.get("files", {}).values())]:
        if found := SHARED.fullmatch(part.get(key, "")):
            try:
                with open(os.path.join(RUN, "shared", found[1]), encoding="utf-8", newline="") as text:
                    part[key] = text.read()
            except FileNotFoundError as error:
                raise StepError(f"expected {error.filename} on {document['step']['host']}, got none. Fix: run `./cloud up` again") from None
    return document


def check(document):
    """A step that cannot be checked differs by its error."""
    began = time.monotonic()

    def one(each):
        step = None
        try:
            step = Step(each, "check")
            if "within" in each:
                step.timeout = min(step.timeout, round(began + each["within"] - time.monotonic()))
                if step.timeout <= 0:
                    raise StepError(f"not checked: the host's other checks took all {each['within']} s")
            return step.run()
        except Exception as error:  # pylint: disable=broad-except # one bad document must not hide the others
            where = each.get("step", {})
            found = {"kind": "error", "what": where.get("service", "?"), "found": one_line(error)}
            return {**where, "differences": [*(step.differences if step else []), found], "facts": []}

    documents = document if isinstance(document, list) else [document]
    with concurrent.futures.ThreadPoolExecutor(max_workers=4) as pool:
        results = list(pool.map(one, documents))
    print(json.dumps(results if isinstance(document, list) else results[0], indent=1), flush=True)
    return DIFFERS if any(result["differences"] for result in results) else 0


if __name__ == "__main__":
    try:
        sys.exit(main(sys.argv[1:]))
    except BrokenPipeError:
        sys.exit(1)
    except Exception as error:  # pylint: disable=broad-except # an operator gets one line, whatever it is
        sys.stderr.write(one_line(error) + "\n")
        sys.exit(1)
