"""Keep the failure of one TLS connection from ending another.

After a failed system call, Python leaves an entry in OpenSSL's error queue, which a thread's connections share. The next one that has to
wait then gets that error: a restart of RabbitMQ would break a query of the database.
"""

from __future__ import annotations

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
