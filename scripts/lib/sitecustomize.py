"""Each of OpenStack's daemons imports this at its start. It loads the security patches that the daemon's unit names.

It also keeps the failure of one TLS connection from ending another. After a failed system call, Python leaves an entry in OpenSSL's error
queue, which a thread's connections share. The next one that has to wait then gets that error: a restart of RabbitMQ would break a query of
the database (https://github.com/python/cpython/issues/148594).
"""

from __future__ import annotations

import os
import sys

from after_import import after_import

# Without an import of typing, which would slow down each program that a daemon runs.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any


def clearing(method: Callable[..., Any], waits: tuple[type[OSError], ...]) -> Callable[..., Any]:
    def call(*args: Any, **options: Any) -> Any:
        try:
            return method(*args, **options)
        except waits:
            raise
        except OSError:
            import ctypes

            ctypes.CDLL("libcrypto.so.3").ERR_clear_error()
            raise

    return call


@after_import("ssl")
def clear_errors(ssl: Any) -> None:
    for each in ("do_handshake", "read", "send", "unwrap", "write"):
        setattr(ssl.SSLSocket, each, clearing(getattr(ssl.SSLSocket, each), (ssl.SSLWantReadError, ssl.SSLWantWriteError)))


for name in filter(None, os.getenv("OPENSTACK_HA_PATCHES", "").split(",")):
    try:
        __import__(name)
    except Exception as error:
        # Python would report the error, and go on without the patch.
        sys.exit(f"expected the patch {name} to load, got {error!r}. Fix: run ./cloud drift --repair")
