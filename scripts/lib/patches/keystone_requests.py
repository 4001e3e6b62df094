"""LP-2171986: a request to Keystone gets nothing from another one.

Keystone checks a token with what the thread's last request has cached, which may say that it is not revoked. It also keeps the checked
token in one place for all threads, so a request could be judged by another's.
"""

import threading
from typing import Any

from after_import import after_import


@after_import("keystone.server.flask.request_processing.middleware.auth_context")
def separate_requests(auth_context: Any) -> None:
    from oslo_context.context import RequestContext

    middleware = auth_context.AuthContextMiddleware
    process = middleware.process_request
    own = threading.local()

    def process_afresh(self: Any, request: Any) -> Any:
        # It becomes the thread's context, which holds that cache.
        RequestContext()
        own.token = None
        return process(self, request)

    middleware.process_request = process_afresh
    middleware.token = property(lambda _: own.token, lambda _, token: setattr(own, "token", token))
