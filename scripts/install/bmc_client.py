"""The one connection to a BMC by Redfish. It sends no password before the BMC's certificate has proved who answers.

bmc.py sends sushy's requests through it. It needs only Python's library, so that a controller can run it too, as a program. JSON on
standard input has `url`, `seconds` for each answer, and `verb`:

  look   without a login: the `fingerprint` of the certificate that it shows, and `isRedfish`
  facts  with `user`, `password`, and `authority` (PEM) or `fingerprint`: the identity of the server that fencing would switch

It prints JSON. After an error that has `problem`, or `untrusted` with the fingerprint of a certificate that isn't the pinned one.
"""

import base64
import hashlib
import json
import ssl
import sys
from collections.abc import Mapping
from contextlib import closing
from http.client import HTTPException, HTTPMessage, HTTPSConnection
from typing import Any, NamedTuple
from urllib.parse import urljoin, urlsplit

Json = dict[str, Any]

REDIRECTS = 3


class Untrusted(Exception):
    """Its argument is the fingerprint that the BMC has shown."""


class Answer(NamedTuple):
    status: int
    reason: str
    headers: HTTPMessage
    body: bytes


def connect(url: str, seconds: float, authority: str | None = None) -> tuple[HTTPSConnection, str]:
    """Return the connection and its certificate's fingerprint. It uses no proxy, and trusts no CA but the given one."""
    parts = urlsplit(url)
    if parts.scheme != "https":
        raise HTTPException(f"expected an address with https, got {url}")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    if authority:
        context.load_verify_locations(cadata=authority.encode("ascii", "ignore").decode())
        context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    else:
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
    connection = HTTPSConnection(parts.netloc, timeout=seconds, context=context)
    connection.connect()
    # A second connection could reach another machine.
    connection.auto_open = 0
    return connection, hashlib.sha256(connection.sock.getpeercert(binary_form=True) or b"").digest().hex(":").upper()


def exchange(connection: HTTPSConnection, method: str, url: str, headers: Mapping[str, Any], body: bytes | None = None) -> Answer:
    connection.request(method, urlsplit(url)._replace(scheme="", netloc="").geturl() or "/", body, headers)
    answer = connection.getresponse()
    return Answer(answer.status, answer.reason, answer.headers, answer.read())


def send(bmc: Json, method: str, url: str, headers: Mapping[str, Any], body: bytes | None, seconds: tuple[float, float]) -> Answer:
    """Each request with a password passes here. `seconds` are for the connection, and for the answer."""
    connection, shown = connect(url, seconds[0], bmc.get("authority"))
    with closing(connection):
        if not bmc.get("authority") and shown != bmc.get("fingerprint"):
            raise Untrusted(shown)
        connection.sock.settimeout(seconds[1])
        return exchange(connection, method, url, headers, body)


def read(bmc: Json, path: str) -> Json:
    login = base64.b64encode(f"{bmc['user']}:{bmc['password']}".encode()).decode()
    url = urljoin(bmc["url"], path)
    # iLO 4 redirects each path to one with a final slash.
    for _ in range(REDIRECTS + 1):
        if urlsplit(url).hostname != urlsplit(bmc["url"]).hostname:
            raise HTTPException(f"expected a page of this BMC, got a link to {url}")
        answer = send(bmc, "GET", url, {"Authorization": f"Basic {login}"}, None, (bmc["seconds"], bmc["seconds"]))
        if answer.status == 200:
            return dict(json.loads(answer.body))
        if not 300 <= answer.status < 400:
            break
        url = urljoin(url, answer.headers.get("Location"))
    raise HTTPException(f"HTTP {answer.status} {answer.reason}")


def identity(system: Json) -> Json:
    # Dell's label has the service tag, which it reports as SKU. For other makers, that is the model's number.
    tag = system.get("SKU") if "Dell" in (system.get("Manufacturer") or "") else None
    return {
        "serials": [each.strip() for each in (tag, system.get("SerialNumber"), system.get("UUID")) if each and each.strip()],
        "model": " ".join(filter(None, (system.get("Manufacturer"), system.get("Model")))),
        "isOn": system.get("PowerState") != "Off",
    }


def look(bmc: Json) -> Json:
    connection, shown = connect(bmc["url"], bmc["seconds"])
    with closing(connection):
        answer = exchange(connection, "GET", "/redfish/v1/", {})
    return {"fingerprint": shown, "isRedfish": answer.status == 401 or b"RedfishVersion" in answer.body}


def facts(bmc: Json) -> Json:
    # fence_redfish switches the last one.
    system = read(bmc, read(bmc, "/redfish/v1/Systems")["Members"][-1]["@odata.id"])
    if not system.get("PowerState"):
        raise HTTPException("expected a system with PowerState, got one without")
    return identity(system) | {"uuid": system.get("UUID")}


def answer_to(request: Json) -> Json:
    try:
        return {"facts": facts, "look": look}[request["verb"]](request)
    except Untrusted as error:
        return {"untrusted": error.args[0]}
    except (HTTPException, OSError) as error:
        return {"problem": str(error)}
    except (LookupError, TypeError, ValueError) as error:
        return {"problem": f"expected Redfish, got another answer ({error!r})"}


if __name__ == "__main__":
    print(json.dumps(answer_to(json.load(sys.stdin))))
