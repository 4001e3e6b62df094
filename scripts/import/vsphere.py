"""Carry out one request to vCenter or ESXi. It comes as JSON on standard input, because it has the password.

describe prints the VMs as JSON, shutdown asks one to shut down, modified prints when a disk last changed, and read prints a disk's bytes.
"""

import base64
import fnmatch
import hashlib
import http.client
import ipaddress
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
from pyVmomi import vim, vmodl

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


def devices(config: Any, kind: Any) -> list[Any]:
    return [each for each in config.hardware.device if isinstance(each, kind)]


def blockers(vm: Any, config: Any) -> list[str]:
    found = []
    if vm.rootSnapshot:
        found.append("it has snapshots. Fix: delete them in vSphere")
    if config.keyId is not None:
        found.append("it is encrypted. Fix: decrypt it in vSphere")
    if devices(config, vim.vm.device.VirtualTPM):
        found.append("it has a TPM, whose keys can't move. Fix: decrypt its disks, and remove the TPM")
    if devices(config, vim.vm.device.VirtualPCIPassthrough):
        found.append("it has a PCI device. Fix: remove the device")
    for disk in devices(config, vim.vm.device.VirtualDisk):
        backing = disk.backing
        if not isinstance(backing, vim.vm.device.VirtualDisk.FlatVer2BackingInfo) or backing.parent is not None:
            found.append(f"{disk.deviceInfo.label} is a raw device, or depends on another disk. Fix: clone the VM")
        elif backing.sharing == "sharingMultiWriter":
            found.append(f"{disk.deviceInfo.label} is shared with other VMs. Fix: detach it")
        elif (kind := backing.datastore.summary.type).lower() in ("vsan", "vsand", "vvol", "pmem"):
            found.append(f"{disk.deviceInfo.label} is on {kind}. Fix: move it to a VMFS or NFS datastore")
    return found


def port(vm: Any, nic: Any) -> dict[str, Any]:
    group = getattr(getattr(nic.backing, "port", None), "portgroupKey", None)
    names = [each.name for each in vm.network if group and getattr(each, "key", None) == group]
    reported = [ip for each in vm.guest.net if each.deviceConfigId == nic.key for ip in each.ipAddress]
    return {
        "network": names[0] if names else getattr(nic.backing, "deviceName", nic.deviceInfo.summary),
        "mac": nic.macAddress,
        "addresses": [ip for ip in reported if not ipaddress.ip_address(ip).is_link_local],
    }


def describe(vm: Any) -> dict[str, Any]:
    config = vm.config
    disks = sorted(devices(config, vim.vm.device.VirtualDisk), key=lambda disk: disk.key)
    order = config.bootOptions.bootOrder if config.bootOptions else []
    first = [each.deviceKey for each in order if isinstance(each, vim.vm.BootOptions.BootableDiskDevice)][:1]
    return {
        "id": config.instanceUuid,
        "name": urllib.parse.unquote(config.name),
        "vcpus": config.hardware.numCPU,
        "ramMiB": config.hardware.memoryMB,
        "firmware": "uefi" if config.firmware == "efi" else "bios",
        "isWindows": (config.guestId or "").startswith("win"),
        "power": vm.runtime.powerState,
        "hasTools": vm.guest.toolsRunningStatus == "guestToolsRunning",
        "disks": [
            {"path": getattr(disk.backing, "fileName", disk.deviceInfo.label), "bytes": disk.capacityInKB * 1024}
            for disk in sorted(disks, key=lambda disk: disk.key not in first)
        ],
        "ports": [port(vm, nic) for nic in devices(config, vim.vm.device.VirtualEthernetCard)],
        "blockers": blockers(vm, config),
    }


def all_vms(content: Any, pattern: str) -> list[Any]:
    view = content.viewManager.CreateContainerView(content.rootFolder, [vim.VirtualMachine], True)
    named = [vm for vm in view.view if fnmatch.fnmatchcase(urllib.parse.unquote(vm.name), pattern)]
    return [vm for vm in named if vm.config is not None and not vm.config.template]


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
    while (info := task.info).state in ("queued", "running") and time.monotonic() < end:
        time.sleep(0.2)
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
            print(modified(vms[0], request["path"]))
        else:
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
