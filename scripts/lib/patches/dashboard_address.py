"""The dashboard passes its user's address on to the APIs, for the audit trail."""

from contextvars import ContextVar
from typing import Any

from after_import import after_import

ADDRESS = ContextVar("address", default="")


@after_import("django.core.handlers.wsgi")
def pass_address(module: Any) -> None:
    from requests import Session

    handle, prepare = module.WSGIHandler.__call__, Session.prepare_request

    def handle_for_user(self: Any, environ: dict[str, Any], start_response: Any) -> Any:
        # A client can send this header too, but HAProxy's comes last.
        ADDRESS.set(environ.get("HTTP_X_FORWARDED_FOR", "").rpartition(",")[2].strip())
        return handle(self, environ, start_response)

    def prepare_for_user(self: Any, request: Any) -> Any:
        prepared = prepare(self, request)
        if address := ADDRESS.get():
            prepared.headers["X-Dashboard-User"] = address
        return prepared

    module.WSGIHandler.__call__, Session.prepare_request = handle_for_user, prepare_for_user
