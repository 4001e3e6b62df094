"""Make a connection that asks for TLS fail if the server offers none. PyMySQL would go on in clear text, with any server."""

from __future__ import annotations

from after_import import after_import

# Without an import of typing: each of Debian's Python programs loads this.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


@after_import("pymysql.connections")
def require_tls(connections: Any) -> None:
    log_in = connections.Connection._request_authentication

    def log_in_with_tls(self: Any) -> None:
        if self.ssl and not self.server_capabilities & connections.CLIENT.SSL:
            raise connections.err.OperationalError(connections.CR.CR_SSL_CONNECTION_ERROR, "SSL is required, and the server offers none")
        log_in(self)

    connections.Connection._request_authentication = log_in_with_tls
