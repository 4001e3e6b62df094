"""Carry out one request to vCenter or ESXi. It comes as JSON on standard input, because it has the password.

describe prints the VMs as JSON, shutdown asks one to shut down, modified prints when its disks changed, and read prints a disk's bytes.
"""

import base64
import fnmatch
import hashlib
import http.client
import json
import posixpath
import re
import shutil
import ssl
import sys
import time
import urllib.parse
from typing import Any

from pyVim import connect
from pyVmomi import VmomiSupport, vim, vmodl

CHUNK = 1 << 20
SILENCE_SECONDS = 300


def trust(host: str, port: int, thumbprint: str | None) -> ssl.SSLContext:
    """Trust this machine's CAs, or only the certificate with that thumbprint."""
    pem = ssl.get_server_certificate((host, port), timeout=30)
    offered = hashlib.sha256(ssl.PEM_cert_to_DER_cert(pem)).digest().hex(":").upper()
    if thumbprint is None:
        context = ssl.create_default_context()
        try:
            http.client.HTTPSConnection(host, port, context=context, timeout=30).connect()
        except ssl.SSLCertVerificationError as error:
            sys.exit(
                f"this machine doesn't trust its certificate ({error.verify_message}). "
                f"Fix: if vSphere's console shows the same, add --thumbprint {offered}"
            )
        return context
    if thumbprint.upper().replace(":", "") != offered.replace(":", ""):
        sys.exit(f"expected the thumbprint {thumbprint}, got {offered}. Fix: compare both with vSphere's console")
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.load_verify_locations(cadata=pem)
    return context


def flat(value: Any, path: str = "") -> dict[str, str]:
    """Return each field that is set, by its path. Of a list, only its length counts."""
    if isinstance(value, VmomiSupport.DataObject):
        names = [each.name for each in value._GetPropertyList() if not each.name.startswith("dynamic")]
        return {key: text for name in names for key, text in flat(getattr(value, name), f"{path}.{name}".lstrip(".")).items()}
    if isinstance(value, list):
        return {path: str(len(value))} if value else {}
    if isinstance(value, bool):
        return {path: str(value).lower()}
    return {} if value is None or not str(value) else {path: str(value)}


def device(vm: Any, one: Any) -> dict[str, Any]:
    found = {
        "types": [each._wsdlName for each in type(one).__mro__ if hasattr(each, "_wsdlName")],
        "backing": getattr(one.backing, "_wsdlName", ""),
        "settings": flat(one),
    }
    if isinstance(one, vim.vm.device.VirtualEthernetCard):
        group = getattr(getattr(one.backing, "port", None), "portgroupKey", None)
        names = [each.name for each in vm.network if group and getattr(each, "key", None) == group]
        found["network"] = urllib.parse.unquote(names[0] if names else getattr(one.backing, "deviceName", one.deviceInfo.summary))
        found["addresses"] = [ip for each in vm.guest.net if each.deviceConfigId == one.key for ip in each.ipAddress]
    if isinstance(one, vim.vm.device.VirtualDisk) and (store := getattr(one.backing, "datastore", None)):
        found["datastoreType"] = store.summary.type
    return found


def describe(vm: Any) -> dict[str, Any]:
    """Report all that vSphere has, and judge nothing. A VM whose files are out of reach has no configuration."""
    config, guest, runtime = vm.config or vim.vm.ConfigInfo(), vm.guest, vm.runtime
    settings = flat(config) | flat(config.hardware)
    apart = ("device", "extraConfig", "hardware", "vAppConfig")
    order = config.bootOptions.bootOrder if config.bootOptions else []
    return {
        "id": config.instanceUuid or vm._moId,
        "name": urllib.parse.unquote(vm.name),
        "connection": runtime.connectionState if config.hardware else "inaccessible",
        "power": runtime.powerState,
        "hasTools": guest.toolsRunningStatus == "guestToolsRunning",
        "hasSnapshots": bool(vm.rootSnapshot),
        "hostname": guest.hostName or "",
        "runningGuestId": guest.guestId or "",
        "settings": {key: text for key, text in settings.items() if key.partition(".")[0] not in apart},
        "extras": {each.key: str(each.value) for each in config.extraConfig},
        "properties": [each.id for each in config.vAppConfig.property if each.userConfigurable] if config.vAppConfig else [],
        "bootOrder": [str(getattr(each, "deviceKey", each._wsdlName)) for each in order],
        "devices": [device(vm, each) for each in config.hardware.device] if config.hardware else [],
    }


def all_vms(content: Any, pattern: str) -> list[Any]:
    view = content.viewManager.CreateContainerView(content.rootFolder, [vim.VirtualMachine], True)
    named = [vm for vm in view.view if fnmatch.fnmatchcase(urllib.parse.unquote(vm.name), pattern)]
    return [vm for vm in named if not getattr(vm.config, "template", False)]


def check_off(vm: Any) -> None:
    """Without its host, vCenter knows only the last state."""
    runtime = vm.runtime
    state = runtime.powerState if runtime.connectionState == "connected" else runtime.connectionState
    if state != "poweredOff":
        sys.exit(f"expected {vm.name} to be off, got {state}. Fix: keep it from starting, and run the command again")


def one_vm(content: Any, uuid: str) -> Any:
    return content.searchIndex.FindByUuid(None, uuid, True, True) or sys.exit(
        f"expected a VM with the id {uuid}, got none. Fix: write the plan again"
    )


def modified(vm: Any, path: str) -> str:
    store, name = split(path)
    browser = next(each for each in vm.datastore if each.name == store).browser
    details = vim.host.DatastoreBrowser.FileInfo.Details(modification=True, fileSize=True, fileType=False, fileOwner=False)
    search = vim.host.DatastoreBrowser.SearchSpec(details=details, matchPattern=[posixpath.basename(name)])
    task = browser.SearchDatastore_Task(f"[{store}] {posixpath.dirname(name)}", search)
    end = time.monotonic() + SILENCE_SECONDS
    while True:
        time.sleep(0.2)
        if (info := task.info).state not in ("queued", "running") or time.monotonic() > end:
            break
    if info.state != "success" or not info.result.file:
        sys.exit(f"expected the file [{store}] {name}, got none. Fix: give the user the privilege Browse datastore")
    return f"{info.result.file[0].modification} {vm.config.changeVersion}"


def split(path: str) -> tuple[str, str]:
    """Return the datastore of a disk, and the file there that has its data."""
    match = re.fullmatch(r"\[(.+?)\] (.+)\.vmdk", path) or sys.exit(
        f"expected [DATASTORE] FOLDER/NAME.vmdk, got {path}. Fix: write the plan again"
    )
    return match[1], f"{match[2]}-flat.vmdk"


def datacenter(content: Any, vm: Any) -> str:
    names: list[str] = []
    parent = vm.parent or vm.parentVApp
    while parent != content.rootFolder:
        if names or isinstance(parent, vim.Datacenter):
            names.insert(0, parent.name)
        parent = parent.parent
    return "/".join(names)


def read(request: dict[str, Any], connection: http.client.HTTPSConnection, center: str) -> None:
    store, name = split(request["path"])
    offset = request["offset"]
    login = base64.b64encode(f"{request['user']}:{request['password']}".encode()).decode()
    query = urllib.parse.urlencode({"dcPath": center, "dsName": store}, quote_via=urllib.parse.quote)
    headers = {"Authorization": f"Basic {login}"} | ({"Range": f"bytes={offset}-"} if offset else {})
    connection.request("GET", f"/folder/{urllib.parse.quote(name)}?{query}", headers=headers)
    response = connection.getresponse()
    if response.status not in (200, 206):
        sys.exit(f"[{store}] {name}: HTTP {response.status}. Fix: give the user the privilege Low level file operations")
    # With 200, it has ignored the range.
    while response.status == 200 and offset > 0 and (skipped := response.read(min(offset, CHUNK))):
        offset -= len(skipped)
    shutil.copyfileobj(response, sys.stdout.buffer, CHUNK)


def main(request: dict[str, Any]) -> None:
    address = urllib.parse.urlsplit(f"//{request['host']}")
    host, number = address.hostname or "", address.port or 443
    context = trust(host, number, request.get("thumbprint"))
    session = connect.SmartConnect(
        host=host,
        port=number,
        user=request["user"],
        pwd=request["password"],
        sslContext=context,
        httpConnectionTimeout=SILENCE_SECONDS,
    )
    try:
        content = session.RetrieveContent()
        vms = [one_vm(content, request["vm"])] if "vm" in request else all_vms(content, request["pattern"])
        if request["action"] == "describe":
            json.dump([describe(vm) for vm in vms], sys.stdout)
        elif request["action"] == "shutdown":
            vms[0].ShutdownGuest()
        elif request["action"] == "modified":
            disks = [each for each in vms[0].config.hardware.device if isinstance(each, vim.vm.device.VirtualDisk)]
            times = {each.backing.fileName: modified(vms[0], each.backing.fileName) for each in disks}
            check_off(vms[0])
            json.dump(times, sys.stdout, sort_keys=True)
        else:
            check_off(vms[0])
            center = datacenter(content, vms[0])
    finally:
        connect.Disconnect(session)
    # The session would expire during a long download.
    if request["action"] == "read":
        read(request, http.client.HTTPSConnection(host, number, context=context, timeout=SILENCE_SECONDS), center)


if __name__ == "__main__":
    try:
        main(json.load(sys.stdin))
    except vim.fault.InvalidLogin:
        sys.exit("it refuses the login. Fix: check the user, and VSPHERE_PASSWORD")
    except vmodl.MethodFault as fault:
        sys.exit(f"{fault.msg or type(fault).__name__}. Fix: check the user's privileges, and the VM's events")
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"{error}. Fix: check that this machine reaches it, and run the command again")
