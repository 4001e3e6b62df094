"""Print the servers (VMs) that this host's libvirt has, with their volumes, as JSON."""

import json
from typing import Any
from xml.etree import ElementTree

import libvirt


def disks(root: ElementTree.Element) -> list[dict[str, str | None]]:
    """Nova gives a volume its id as the serial number. A server's own disks have none."""
    return [
        {
            "volume": disk.findtext("serial"),
            "image": attribute(disk, "source", "name"),
            "device": attribute(disk, "target", "dev"),
            "bus": attribute(disk, "target", "bus"),
        }
        for disk in root.iterfind("devices/disk[serial]")
    ]


def attribute(element: ElementTree.Element, path: str, name: str) -> str:
    found = element.find(path)
    return "" if found is None else found.get(name, "")


def described(domain: Any) -> dict[str, Any]:
    root = ElementTree.fromstring(domain.XMLDesc())
    return {
        "id": domain.UUIDString(),
        "runs": bool(domain.isActive()),
        "project": attribute(root, "metadata/{*}instance/{*}owner/{*}project", "uuid"),
        "disks": disks(root),
    }


print(json.dumps([described(domain) for domain in libvirt.openReadOnly("qemu:///system").listAllDomains()]))
