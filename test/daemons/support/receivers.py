"""Slack's incoming webhooks and PagerDuty's Events API v2 on loopback. GET returns the messages and the open incidents."""

import json
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

messages: list[str] = []
incidents: dict[str, str] = {}


def slack(message: dict[str, Any]) -> tuple[int, str]:
    texts = [part["text"] for part in [message, *message.get("attachments", [])] if part.get("text")]
    messages.extend(texts)
    return (200, "ok") if texts else (400, "no_text")


def pagerduty(event: dict[str, Any]) -> tuple[int, str]:
    action, key, payload = event["event_action"], event["dedup_key"], event.get("payload", {})
    is_trigger = (
        action == "trigger"
        and 0 < len(payload.get("summary", "")) <= 1024
        and payload.get("source")
        and payload.get("severity") in ("critical", "error", "warning", "info")
    )
    if len(event["routing_key"]) != 32 or len(key) > 255 or not (is_trigger or action == "resolve"):
        return 400, json.dumps({"status": "invalid event", "message": "Event object is invalid"})
    if is_trigger:
        # An event with the key of an open incident pages nobody.
        incidents.setdefault(key, payload["summary"])
    else:
        incidents.pop(key, None)
    return 202, json.dumps({"status": "success", "message": "Event processed", "dedup_key": key})


class Handler(BaseHTTPRequestHandler):
    def answer(self, status: int, text: str) -> None:
        self.send_response(status)
        self.end_headers()
        self.wfile.write(text.encode())

    def do_GET(self) -> None:
        self.answer(200, json.dumps({"incidents": sorted(incidents.values()), "messages": messages}))

    def do_POST(self) -> None:
        receiver = {"/services/T0/B0/token": slack, "/v2/enqueue": pagerduty}[self.path]
        self.answer(*receiver(json.loads(self.rfile.read(int(self.headers["Content-Length"])))))


HTTPServer(("127.0.0.1", 8099), Handler).serve_forever()
