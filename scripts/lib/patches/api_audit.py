"""Each API has keystonemiddleware's audit filter behind its check of tokens. A change becomes one line of JSON in the journal."""

import json
import logging
import re
import socket
from typing import Any

from after_import import after_import

# The facility authpriv, and the tag that components/operations/audit-trail collects.
HEAD = b"<86>openstack-audit: "
# These only ask for a token. Keystone logs the logins itself.
LOGINS = re.compile(r"/v3/(auth/tokens|ec2tokens|s3tokens|OS-OAUTH2/token|(auth/)?OS-FEDERATION/.*/(auth|websso))/?")
ID = re.compile(r"[0-9a-f]{8}(?:-?[0-9a-f]{4}){3}-?[0-9a-f]{12}")
# What tells a thing without a name from the others. No other field of a request or an answer is kept.
TELLING = ("floating_ip_address", "direction", "protocol", "port_range_min", "port_range_max", "remote_ip_prefix", "security_group_id")
# Users choose the keys in these, and could pass them off as a thing.
FREE = ("extra_specs", "meta", "metadata")
MOST_BYTES = 1 << 20


def things_in(message: Any) -> list[dict[str, Any]]:
    """Most APIs wrap one thing or a list in its kind."""
    if "json" not in (message.content_type or "") or not 0 < (message.content_length or 0) <= MOST_BYTES:
        return []
    try:
        body = json.loads(message.body)
    except ValueError:
        return []
    if isinstance(body, dict) and not body.keys() & {"id", "name", "secret_ref", "uuid"}:
        body = next((each for kind, each in body.items() if isinstance(each, dict | list) and kind not in FREE), {})
    return [each for each in (body if isinstance(body, list) else [body]) if isinstance(each, dict)]


def records(request: Any, response: Any) -> list[dict[str, Any]]:
    event, path, asked = request.environ["openstack_ha.audit"]
    token = request.environ["keystone.token_info"]["token"]
    user, project = token["user"], token.get("project", {})
    in_path = [each for each in ID.findall(path) if each != project.get("id") or path.startswith("/v3/projects/")]
    common = {
        "time": event.eventTime,
        "method": request.method,
        "path": path,
        "status": response.status_int if response is not None else 500,
        "user_id": user["id"],
        "user": user["name"],
        "domain": user["domain"]["name"],
        "project_id": project.get("id"),
        "project": project.get("name"),
        "credential": token.get("application_credential", token.get("OS-TRUST:trust", {})).get("id"),
        # A client can send this header too, but HAProxy's comes last.
        "address": request.headers.get("X-Forwarded-For", request.remote_addr or "").rpartition(",")[2].strip(),
        # Any client can claim this. The collector believes only a controller.
        "claimed_address": request.headers.get("X-Dashboard-User"),
        "request": request.environ.get("openstack.request_id"),
    }
    answered = things_in(response) if response is not None and response.status_int < 300 and not path.endswith("/action") else []
    found = []
    for i, thing in enumerate(answered or [{}]):
        id = str(thing.get("id") or thing.get("secret_ref") or thing.get("uuid") or "").rpartition("/")[2]
        # An attachment has the id of its volume, and comes with 200.
        is_new = request.method == "POST" and id and id not in in_path and (not in_path or response.status_int > 200)
        name = thing.get("name") or (asked if is_new else None) or " ".join(str(thing[key]) for key in TELLING if thing.get(key))
        name = name if is_new or in_path[-1:] in ([], [id]) else None
        resource = id if is_new else (in_path or [None])[-1]
        about = {"id": f"{event.id}-{i}", "action": "create" if is_new else event.action, "resource": resource, "name": name or None}
        found.append({key: value[:255] if isinstance(value, str) else value for key, value in (common | about).items()})
    return found


@after_import("keystonemiddleware.auth_token")
def add_filter(module: Any) -> None:
    from keystonemiddleware import audit

    log = logging.getLogger("openstack_ha.audit")
    # It warns of each token without a catalogue.
    log.setLevel(logging.ERROR)

    class Trail(audit.AuditMiddleware):  # type: ignore[misc]
        def _process_request(self, request: Any) -> None:
            if "keystone.token_info" not in request.environ or (request.method == "POST" and LOGINS.fullmatch(request.path)):
                return
            try:
                event = self._create_event(request)
            except Exception:
                # It can't read the body. That must not keep a request out of the trail.
                event = self._create_event(request.blank("/", method=request.method))
            name = (things_in(request) or [{}])[0].get("name") if request.method == "POST" else None
            request.environ["openstack_ha.audit"] = event, request.path, name if isinstance(name, str) else None

        def _process_response(self, request: Any, response: Any = None) -> None:
            if "openstack_ha.audit" not in request.environ:
                return
            try:
                with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as journal:
                    journal.settimeout(5)
                    journal.connect("/dev/log")
                    for record in records(request, response):
                        journal.send(HEAD + json.dumps(record).encode())
            except Exception:
                # The change has happened, so its client has to learn that.
                log.exception("the audit trail lacks %s %s", request.method, request.path)

    begin = module.BaseAuthProtocol.__init__

    def begin_with_trail(self: Any, *words: Any, **options: Any) -> None:
        begin(self, *words, **options)
        self._app = Trail(self._app, ignore_req_list="GET,HEAD,OPTIONS", log_name=log.name, use_oslo_messaging="false")

    module.BaseAuthProtocol.__init__ = begin_with_trail
