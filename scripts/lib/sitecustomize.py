"""Keep the failure of one TLS connection from ending another. Each of OpenStack's daemons imports this at its start.

After a failed system call, Python leaves an entry in OpenSSL's error queue, which a thread's connections share. The next one that has to
wait then gets that error: a restart of RabbitMQ would break a query of the database (https://github.com/python/cpython/issues/148594).
"""

from __future__ import annotations

import sys
from importlib.machinery import PathFinder

# Without an import of typing, which would slow down each program that a daemon runs.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from importlib.machinery import ModuleSpec
    from types import ModuleType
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


class Finder:
    """Patches ssl whenever it is imported. An import from here would come before eventlet's patches, and break them."""

    @staticmethod
    def find_spec(name: str, *_: Any) -> ModuleSpec | None:
        spec = PathFinder.find_spec(name) if name == "ssl" else None
        if spec is None:
            return None
        loader: Any = spec.loader
        load = loader.exec_module

        def load_patched(ssl: ModuleType) -> None:
            load(ssl)
            for each in ("do_handshake", "read", "send", "unwrap", "write"):
                setattr(ssl.SSLSocket, each, clearing(getattr(ssl.SSLSocket, each), (ssl.SSLWantReadError, ssl.SSLWantWriteError)))

        loader.exec_module = load_patched
        return spec


sys.meta_path.insert(0, Finder)
