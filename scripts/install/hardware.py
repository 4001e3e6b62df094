"""What a BMC tells of its server. BMCs leave out much, and so does the answer."""

import re
from collections.abc import Callable
from typing import Any

from sushy import exceptions

Json = dict[str, Any]

# Of iLO, iDRAC and the standard, while the BMC starts or collects its inventory.
NOT_READY = ("ResourceNotReady", "SWC0700", "SYS518", "ServiceTemporarilyUnavailable")


def is_not_ready(error: Exception) -> bool:
    return any(each in str(error) for each in NOT_READY)


def parts(system: Any) -> Json:
    summary = system.json.get("ProcessorSummary") or {}
    threads = sum(number(each.json.get("TotalThreads")) for each in whole(lambda: members(system, "processors")))
    return {
        "processors": number(summary.get("LogicalProcessorCount")) or threads,
        "memoryGiB": number((system.json.get("MemorySummary") or {}).get("TotalSystemMemoryGiB")),
        "ports": whole(lambda: ports(system)),
        "disks": whole(lambda: disks(system)),
    }


def whole(read: Callable[[], list[Any]]) -> list[Any]:
    """All or nothing. With half of the disks, another would become the system disk, or a member of a RAID would pass for a disk."""
    try:
        return read()
    except exceptions.HTTPError as error:
        if is_not_ready(error):
            return []
        raise


def number(value: Any) -> int:
    """Some BMCs write numbers as text."""
    try:
        return round(float(value))
    except (TypeError, ValueError):
        return 0


def members(owner: Any, collection: str) -> list[Any]:
    """None of a collection that the BMC doesn't offer, or can't read while the server is off. The stack file then marks the gap."""
    try:
        found = getattr(owner, collection)
        return found if isinstance(found, list) else list(found.get_members())
    except (exceptions.MissingAttributeError, exceptions.ResourceNotFoundError, exceptions.ServerSideError) as error:
        if is_not_ready(error):
            raise
        return []


def ports(system: Any) -> list[Json]:
    found: dict[str, Json] = {}
    for page in (each.json for each in members(system, "ethernet_interfaces")):
        digits = re.sub("[^0-9a-f]", "", (page.get("PermanentMACAddress") or page.get("MACAddress") or "").lower())
        # Some list the USB link to the BMC itself.
        if len(digits) == 12 and int(digits, 16) and not re.search("ToManager|USB", f"{page['Id']} {page.get('Name')}"):
            mac = ":".join(re.findall("..", digits))
            link = {"LinkUp": True, "LinkDown": False, "NoLink": False}.get(page.get("LinkStatus"))
            found[mac] = {"mac": mac, "label": page["Id"], "hasLink": link, "megabits": number(page.get("SpeedMbps"))}
    return list(found.values())


def disks(system: Any) -> list[Json]:
    """As Linux sees them: the volumes of a RAID controller, and the drives that are in none."""
    pages = []
    for storage in members(system, "storage"):
        volumes = [each.json for each in members(storage, "volumes")]
        arrays = [
            each for each in volumes if each.get("RAIDType") not in (None, "None") or each.get("VolumeType") not in (None, "RawDevice")
        ]
        taken = {drive["@odata.id"] for each in arrays for drive in each.get("Links", {}).get("Drives", [])}
        drives = members(storage, "drives")
        pages += arrays + [each.json for each in drives if each.path not in taken]
    return [
        {"path": stable_path(page), "bytes": number(page["CapacityBytes"]), "label": page.get("Model") or page.get("Name") or ""}
        for page in pages
        if page.get("CapacityBytes")
    ]


def stable_path(page: Json) -> str | None:
    """The name that udev gives it. A model and a serial number would do too, but BMCs shorten them."""
    prefixes = {"NAA": "wwn-0x", "EUI": "nvme-eui.", "NGUID": "nvme-eui."}
    for each in page.get("Identifiers") or []:
        digits = re.sub("^0x|[:-]", "", (each.get("DurableName") or "").lower())
        if each.get("DurableNameFormat") in prefixes and re.fullmatch("([0-9a-f]{16}){1,2}", digits) and int(digits, 16):
            return f"/dev/disk/by-id/{prefixes[each['DurableNameFormat']]}{digits}"
    return None
