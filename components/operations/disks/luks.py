"""Cinder gives each encrypted volume a key of its own. So the copy of one needs that key in its header."""

import os
import subprocess
from contextlib import ExitStack
from typing import Any

# More than a header takes. An encrypted image is larger than its volume by its header.
HEADER = 16 << 20


def change_key(image: Any, old: str, new: str) -> None:
    """Header and keys never reach a disk of this host."""
    with ExitStack() as stack:
        files = [stack.enter_context(open(os.memfd_create("luks"), "r+b", buffering=0)) for _ in range(3)]
        for file, content in zip(files, (image.read(0, HEADER), old.encode(), new.encode()), strict=True):
            file.write(content)
        header, *keys = [f"/proc/{os.getpid()}/fd/{file.fileno()}" for file in files]
        # The keys are random, so more iterations would only slow each attachment.
        command = ["cryptsetup", "luksChangeKey", "--batch-mode", "--pbkdf-force-iterations=1000", f"--key-file={keys[0]}", header, keys[1]]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise OSError(f"cryptsetup: {done.stderr.strip()}")
        image.write(os.pread(files[0].fileno(), HEADER, 0), 0)
        image.flush()
