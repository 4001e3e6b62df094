"""Calls Keystone's own application, as clients behind HAProxy do."""

import json
import sys

import webob
from keystone.server.wsgi import initialize_public_application

sys.argv[1:] = []
application = initialize_public_application()


def ask(method, path, body=None, token="", **headers):
    headers = {"X-Auth-Token": token, "X-Forwarded-For": "192.0.2.66, 203.0.113.9", "X-Dashboard-User": "192.0.2.67", **headers}
    data = body if isinstance(body, bytes) else json.dumps(body).encode() if body else b""
    request = webob.Request.blank(path, method=method, headers=headers, body=data, content_type="application/json")
    return request.get_response(application)


def log_in(user, password, scope=None):
    identity = {"methods": ["password"], "password": {"user": {"name": user, "domain": {"id": "default"}, "password": password}}}
    auth = {"identity": identity, **({"scope": {"project": {"name": scope, "domain": {"id": "default"}}}} if scope else {})}
    return ask("POST", "/v3/auth/tokens", {"auth": auth}).headers["X-Subject-Token"]


admin = log_in("admin", "first-secret", "admin")
user = ask("POST", "/v3/users?key=second-secret", {"user": {"name": "=éve", "password": "second-secret"}}, admin).json["user"]["id"]
eve = log_in("=éve", "second-secret")
project = ask("POST", "/v3/projects", {"project": {"name": "shop"}}, admin).json["project"]["id"]
ask("GET", f"/v3/projects/{project}", None, admin)
ask("DELETE", f"/v3/projects/{project}", None, eve)
ask("DELETE", f"/v3/projects/{project}", None, "no-token")
ask("POST", f"/v3/users/{user}/action", b"[1]", eve)
ask("DELETE", f"/v3/projects/{project}", None, admin)
print(json.dumps({"project": project, "token": admin}))
