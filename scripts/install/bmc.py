"""One request to a server's BMC, by Redfish. JSON on standard input, and JSON on standard output.

The input has `url`, `user`, `password`, `authority` (PEM) or `fingerprint`, `seconds` for the power, and `verb`:

  describe     what the server is, and whether it can boot a medium. With `hardware`, also its ports and disks
  boot-medium  switch it off, insert the URL `image`, and boot that once
  eject        take the medium out
  boot-disk    switch it off, take the medium out, and boot from its disk
  off          switch it off, and take the medium out

An error is one line on standard error. scripts/install/README.md lists the makers' quirks and their sources.
"""

import contextlib
import io
import json
import logging
import ssl
import sys
import time
from collections.abc import Callable
from http.client import HTTPException
from typing import Any

import bmc_client
import hardware
import requests
import sushy
import urllib3
from sushy import exceptions

# A BMC that is in its self-test, or still ejects, refuses a change for a while.
BUSY = ("UnableToModifyDuringSystemPOST", "system is in POST", "InvalidOperationForSystemState", "MaxVirtualMediaConnection")
NO_LICENCE = "expected virtual media, got a BMC without the licence for it. Fix: add the licence, or mount the file of --iso by hand"
NOT_PINNED = "expected the certificate of bmc.fingerprint, got another. Fix: if it was renewed, run `./cloud host trust HOST`"
NOT_SIGNED = "expected a certificate that inventory.bmc.authority has signed, got another. Fix: correct that file, or the BMC's address"
NO_MEDIA = (
    "expected a virtual CD drive, got a BMC that offers none. "
    "Fix: enable virtual media, which may need a licence, or mount the file of --iso by hand"
)


class Refusal(Exception):
    """The operator sees the message as it is."""


def is_about_licence(error: Exception) -> bool:
    return any(word in str(error).lower() for word in ("licens", "licenc"))


def waiting(get: Callable[..., Any], seconds: float) -> Callable[..., Any]:
    """sushy doesn't wait for a BMC that isn't ready. All requests share the time: a server that is off may never get ready."""

    def get_when_ready(*arguments: Any, **options: Any) -> Any:
        nonlocal seconds
        while True:
            began = time.monotonic()
            try:
                return get(*arguments, **options)
            except exceptions.HTTPError as error:
                if not hardware.is_not_ready(error) or seconds <= 0:
                    raise
            time.sleep(2)
            seconds -= time.monotonic() - began

    return get_when_ready


class Proven(requests.adapters.HTTPAdapter):  # type: ignore[misc]
    """Sends sushy's requests through bmc_client, which decides whom to trust."""

    def __init__(self, bmc: dict[str, Any]) -> None:
        super().__init__()
        self.bmc = bmc

    def send(self, request: Any, timeout: tuple[float, float], **_: Any) -> Any:
        try:
            status, reason, headers, body = bmc_client.send(self.bmc, request.method, request.url, request.headers, request.body, timeout)
        except bmc_client.Untrusted:
            raise Refusal(NOT_PINNED) from None
        except ssl.SSLCertVerificationError:
            raise Refusal(NOT_SIGNED) from None
        except (HTTPException, OSError) as error:
            raise requests.ConnectionError(error) from error
        raw = urllib3.HTTPResponse(io.BytesIO(body), dict(headers), status, reason=reason, preload_content=False)
        return self.build_response(request, raw)


class Server:
    def __init__(self, request: dict[str, Any]) -> None:
        self.seconds: float = request["seconds"]
        # Not a session: a BMC has few, and a killed command would keep one.
        login = sushy.auth.BasicAuth(request["user"], request["password"])
        connector = sushy.connector.Connector(request["url"], server_side_retries=2, server_side_retries_delay=2, connect_timeout=10)
        connector.get = waiting(connector.get, self.seconds / 5)
        for scheme in ("http://", "https://"):
            connector._session.mount(scheme, Proven(request))
        root = sushy.Sushy(request["url"], auth=login, connector=connector)
        systems = root.get_system_collection().members_identities
        if len(systems) != 1:
            raise Refusal(f"expected a BMC of one server, got one of {len(systems)}. Fix: use the address of the server's own BMC")
        self.system = root.get_system(systems[0])

    def patiently(self, change: Callable[[], object]) -> None:
        end = time.monotonic() + self.seconds
        while True:
            try:
                change()
                return
            except exceptions.HTTPError as error:
                is_busy = error.status_code in (409, 500, 503) or any(each in str(error) for each in BUSY + hardware.NOT_READY)
                if not is_busy or is_about_licence(error) or time.monotonic() > end:
                    raise
                time.sleep(3)

    def power(self) -> str:
        self.system.refresh()
        return str(self.system.json.get("PowerState"))

    def switch(self, wanted: str) -> None:
        """A busy BMC accepts the command and does nothing, so it is repeated."""
        reset = sushy.ResetType.ON if wanted == "On" else sushy.ResetType.FORCE_OFF
        end, again = time.monotonic() + self.seconds, 0.0
        while (found := self.power()) != wanted:
            if time.monotonic() > end:
                raise Refusal(f"expected the power {wanted} within {self.seconds:.0f} s, got {found}. Fix: see the BMC's log")
            if time.monotonic() > again and not found.startswith("Powering"):
                self.patiently(lambda: self.power() == wanted or self.system.reset_system(reset))
                again = time.monotonic() + 30
            time.sleep(1)

    def managers(self) -> list[Any]:
        try:
            return list(self.system.managers)
        except exceptions.MissingAttributeError:
            return []

    def drives(self) -> list[Any]:
        """The virtual CD drives: of the server, or else of its BMC."""
        for owner in [self.system, *self.managers()]:
            with contextlib.suppress(exceptions.MissingAttributeError, exceptions.ResourceNotFoundError):
                slots = owner.virtual_media.get_members()
                drives = [each for each in slots if {"CD", "DVD"} & set(each.json.get("MediaTypes") or [])]
                if drives:
                    # iDRAC 10 boots only from its slot 1.
                    return sorted(drives, key=lambda each: each.identity != "1")
        raise Refusal(NO_MEDIA)

    def eject(self) -> None:
        for drive in self.drives():
            if drive.inserted or drive.image:
                self.patiently(drive.eject_media)

    def insert(self, image: str) -> None:
        """Some drives are only for the BMC's own console, and refuse."""
        refusal: Exception = Refusal(NO_MEDIA)
        for drive in self.drives():
            try:
                self.patiently(lambda drive=drive: drive.insert_media(image))  # type: ignore[misc]
                return
            # sushy raises the second for a refusal that has no message.
            except (exceptions.MissingActionError, TypeError):
                continue
            except exceptions.HTTPError as error:
                if is_about_licence(error):
                    raise
                fix = "check that it reaches this machine there, or name another address with --serve"
                refusal = Refusal(f"expected the BMC to mount {image.rsplit('/', 1)[0]}, got: {error.detail}. Fix: {fix}")
        raise refusal

    def boot_once(self, target: str) -> None:
        if target == "Cd" and (idrac := self.idrac_without_override()):
            idrac.get_oem_extension("Dell").set_virtual_boot_device(sushy.VirtualMediaType.CD, manager=idrac, system=self.system)
            return

        def override(**more: str) -> None:
            self.system.refresh()
            self.system.set_system_boot_options(sushy.BootSource(target), enabled="Once", **more)

        # Some BMCs need the mode with each change, and some forget it without. Others would reboot twice for it.
        try:
            self.patiently(override)
            self.system.refresh()
            if self.system.json.get("Boot", {}).get("BootSourceOverrideMode") != "Legacy":
                return
        except exceptions.BadRequestError:
            pass
        self.patiently(lambda: override(mode="UEFI"))

    def idrac_without_override(self) -> Any:
        """Only with firmware 6 and 7 does Redfish's own setting boot a Dell from its virtual CD."""
        if "Dell" not in (self.system.manufacturer or ""):
            return None
        return next((each for each in self.managers() if (each.firmware_version or "").split(".")[0] not in ("6", "7")), None)

    def media_problem(self) -> str | None:
        try:
            self.drives()
        except Refusal as error:
            return str(error)
        except exceptions.HTTPError as error:
            if is_about_licence(error):
                return NO_LICENCE
            raise
        return None


def answer(server: Server, request: dict[str, Any]) -> object:
    verb = request["verb"]
    if verb == "describe":
        found = bmc_client.identity(server.system.json) | {"noMedia": server.media_problem()}
        return found | hardware.parts(server.system) if request.get("hardware") else found
    if verb != "eject":
        server.switch("Off")
    server.eject()
    if verb == "boot-medium":
        server.insert(request["image"])
    if verb.startswith("boot-"):
        server.boot_once("Cd" if verb == "boot-medium" else "Hdd")
        server.switch("On")
    return {}


def explained(error: Exception, user: str) -> str:
    if isinstance(error, Refusal):
        return str(error)
    if isinstance(error, exceptions.HTTPError) and is_about_licence(error):
        return NO_LICENCE
    if isinstance(error, exceptions.AccessError):
        if error.status_code == 401:
            return f"the BMC refuses the account {user} with this password. Fix: correct the account or its password"
        return f"the account {user} may not do this: {error.detail}. Fix: give it the role Administrator"
    if isinstance(error, exceptions.ConnectionError):
        return "expected an answer by Redfish, got none. Fix: check the BMC's address, and that this machine reaches it"
    if hardware.is_not_ready(error):
        return "expected a BMC that is ready, got one that is still starting or collecting its inventory. Fix: try again in a few minutes"
    return f"{error}. Fix: see the BMC's log, and update its firmware"


def main() -> None:
    # sushy would log each error that it works around.
    logging.disable()
    request = json.load(sys.stdin)
    try:
        print(json.dumps(answer(Server(request), request)))
    except (Refusal, exceptions.SushyError) as error:
        sys.exit(" ".join(explained(error, request["user"]).split()))


if __name__ == "__main__":
    main()
