"""ovf.py FILE: print the VMs of an OVA or OVF file as JSON. It unpacks nothing, and says where each disk is in the archive."""

import json
import os
import re
import sys
import tarfile
from typing import Any, NoReturn
from xml.etree import ElementTree as ET

MOST_TEXT_BYTES = 16 << 20
MOST_MEMBERS = 1000
# Resource types of CIM_ResourceAllocationSettingData.
CPU, MEMORY, NIC, DISK = "3", "4", "10", "17"

Place = dict[str, Any]


def refuse(what: str, fix: str = "export the VM again") -> NoReturn:
    sys.exit(f"{what}. Fix: {fix}")


def archived(path: str) -> dict[str, Place]:
    places: dict[str, Place] = {}
    with tarfile.open(path, "r:") as archive:
        for count, member in enumerate(archive):
            name = os.path.normpath(member.name)
            if count >= MOST_MEMBERS:
                refuse(f"expected at most {MOST_MEMBERS} files in it, got more")
            if os.path.isabs(name) or ".." in member.name.split("/") or member.issym() or member.islnk():
                refuse(f"{member.name!r} is a link or a path outside the archive")
            if member.isdir():
                continue
            if not member.isreg() or member.issparse() or name in places:
                refuse(f"expected {member.name!r} once and as a plain file")
            places[name] = {"file": path, "offset": member.offset_data, "bytes": member.size}
    return places


def beside(path: str) -> dict[str, Place]:
    with os.scandir(os.path.dirname(path)) as entries:
        return {each.name: {"file": each.path} for each in entries if each.is_file(follow_symlinks=False)}


def content(place: Place) -> bytes:
    size = place.get("bytes", os.path.getsize(place["file"]))
    if size > MOST_TEXT_BYTES:
        refuse(f"expected a description of at most {MOST_TEXT_BYTES} bytes, got {size}")
    with open(place["file"], "rb") as file:
        file.seek(place.get("offset", 0))
        return file.read(size)


def parse(text: bytes) -> ET.Element:
    """Parse XML, and drop the namespaces, which differ between the versions of OVF."""
    if b"<!DOCTYPE" in text.replace(b"\0", b""):
        refuse("its description has a DOCTYPE, which can name other files")
    try:
        root = ET.fromstring(text)
    except LookupError as error:
        refuse(f"its description has an {error}", 'save it as UTF-8, with encoding="UTF-8" in its first line')
    for node in root.iter():
        node.tag = node.tag.rpartition("}")[2]
        node.attrib = {key.rpartition("}")[2]: value for key, value in node.attrib.items()}
    return root


def mebibytes(item: ET.Element) -> int:
    units = item.findtext("AllocationUnits", "MegaBytes").replace(" ", "").lower()
    power = re.fullmatch(r"byte\*2\^(\d\d?)", units)
    bits = int(power[1]) if power else {"byte": 0, "kilobytes": 10, "megabytes": 20, "gigabytes": 30}[units]
    return (int(item.findtext("VirtualQuantity", "")) << bits) >> 20


def disk_place(root: ET.Element, item: ET.Element, places: dict[str, Place]) -> Place:
    name = item.findtext("HostResource", "").rpartition("/")[2]
    reference = {each.get("diskId"): each.get("fileRef") for each in root.iter("Disk")}.get(name, name)
    file = next((each for each in root.iter("File") if each.get("id") == reference), None)
    if file is None:
        refuse(f"the disk {name!r} has no file")
    href = file.get("href", "")
    if file.get("compression", "identity") != "identity" or "chunkSize" in file.attrib:
        refuse(f"{href!r} is compressed or split", "unpack it, and import the disk files")
    return places.get(os.path.normpath(href)) or refuse(f"it names the file {href!r}, which is not a part of it")


def describe(root: ET.Element, system: ET.Element, places: dict[str, Place]) -> dict[str, Any]:
    sizes = list(root.iterfind("DeploymentOptionSection/Configuration"))
    usual = next((each for each in sizes if each.get("default") == "true"), sizes[0] if sizes else None)
    size = "" if usual is None else usual.get("id", "")
    items: dict[str, list[ET.Element]] = {}
    for item in system.iterfind("VirtualHardwareSection[1]/*[ResourceType]"):
        if size in item.get("configuration", size).split(" ") and item.get("bound", "normal") == "normal":
            items.setdefault(item.findtext("ResourceType", "").strip(), []).append(item)
    settings = {each.get("key"): each.get("value") for each in system.iter("Config")}
    is_uefi = settings.get("firmware") == "efi" or any("EFI" in x.get("type", "") for x in system.iter("Firmware"))
    kinds = [f"{x.get('osType', '')} {' '.join(x.itertext())}" for x in system.iter("OperatingSystemSection")]
    has_tpm = any(each.text == "vmware.vtpm" for each in system.iter("ResourceSubType"))
    return {
        "name": system.findtext("Name") or system.attrib["id"],
        "vcpus": int(items[CPU][-1].findtext("VirtualQuantity", "")),
        "ramMiB": mebibytes(items[MEMORY][-1]),
        "firmware": "uefi" if is_uefi else "bios",
        "isWindows": "windows" in "".join(kinds).lower(),
        "disks": [disk_place(root, each, places) for each in items.get(DISK, [])],
        "ports": [
            {"network": each.findtext("Connection") or "default", "mac": each.findtext("Address") or None} for each in items.get(NIC, [])
        ],
        "blockers": ["it has a TPM, whose keys can't move. Fix: decrypt its disks, and remove the TPM"] * has_tpm,
    }


def main(path: str) -> None:
    is_archive = path.lower().endswith(".ova")
    places = archived(path) if is_archive else beside(path)
    names = [name for name in places if name.lower().endswith(".ovf")] if is_archive else [os.path.basename(path)]
    if len(names) != 1:
        refuse(f"expected one .ovf file in it, got {len(names)}")
    if manifest := places.get(f"{names[0][:-4]}.mf"):
        sums = re.findall(r"^(SHA\d+) ?\((.+)\) ?= ?(\w+)", content(manifest).decode("utf-8-sig"), re.MULTILINE)
        for algorithm, name, digest in sums:
            places.get(name, {})["checksum"] = f"{algorithm}:{digest}".lower()
    root = parse(content(places[names[0]] if is_archive else {"file": path}))
    json.dump([describe(root, each, places) for each in root.iter("VirtualSystem")], sys.stdout)


if __name__ == "__main__":
    try:
        main(sys.argv[1])
    except tarfile.TarError as error:
        refuse(f"expected a whole tar archive without compression, got: {error}")
    except (ET.ParseError, KeyError, ValueError) as error:
        refuse(f"its description is incomplete or not valid ({error})")
