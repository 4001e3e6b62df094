"""ovf.py FILE: print the description in an OVA or OVF file as JSON, and where each file is that it names. It unpacks nothing."""

import json
import os
import re
import sys
import tarfile
import urllib.parse
from typing import Any, NoReturn
from xml.etree import ElementTree as ET

MOST_TEXT_BYTES = 16 << 20
MOST_MEMBERS = 1000
MOST_LEVELS = 100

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


def beside(path: str, names: list[str]) -> dict[str, Place]:
    """Return those that are plain files in its folder or below, without a link on the way."""
    folder = os.path.dirname(path)
    inside = [name for name in names if not os.path.isabs(name) and ".." not in name.split("/")]
    direct = [name for name in inside if os.path.realpath(f"{folder}/{name}") == os.path.join(os.path.realpath(folder), name)]
    return {name: {"file": os.path.join(folder, name)} for name in direct if os.path.isfile(os.path.join(folder, name))}


def content(place: Place) -> bytes:
    size = place.get("bytes", os.path.getsize(place["file"]))
    if size > MOST_TEXT_BYTES:
        refuse(f"expected a description of at most {MOST_TEXT_BYTES} bytes, got {size}")
    with open(place["file"], "rb") as file:
        file.seek(place.get("offset", 0))
        return file.read(size)


def parse(text: bytes) -> ET.Element:
    if b"<!DOCTYPE" in text.replace(b"\0", b""):
        refuse("its description has a DOCTYPE, which can name other files")
    try:
        # oVirt pads it with zeros. In UTF-16, they are a part of the text.
        return ET.fromstring(text if b"\0" in text[:4] else text.rstrip(b"\0"))
    except LookupError as error:
        refuse(f"its description has an {error}", 'save it as UTF-8, with encoding="UTF-8" in its first line')


def local(name: str) -> str:
    return name.rpartition("}")[2]


def tree(node: ET.Element, level: int = 0) -> dict[str, Any]:
    """Drop the namespaces, which differ between the versions of OVF. Where two attributes then have one name, the standard's wins."""
    if level > MOST_LEVELS:
        refuse(f"expected at most {MOST_LEVELS} levels in its description, got more")
    attributes = dict(sorted(node.attrib.items(), key=lambda each: "dmtf.org" in each[0]))
    kind = attributes.pop("{http://www.w3.org/2001/XMLSchema-instance}type", "")
    is_generic = kind and local(node.tag) in ("Content", "Section")
    return {
        "tag": kind.rpartition(":")[2].removesuffix("_Type") if is_generic else local(node.tag),
        "attributes": {local(key): value for key, value in attributes.items()},
        "text": (node.text or "").strip(),
        "children": [tree(each, level + 1) for each in node],
    }


def spellings(href: str) -> list[str]:
    """It should be a URL, but some makers write the file's name as it is."""
    return [os.path.normpath(each) for each in (href, urllib.parse.unquote(href))]


def main(path: str) -> None:
    is_archive = path.lower().endswith(".ova")
    places = archived(path) if is_archive else {os.path.basename(path): {"file": path}}
    # macOS adds a file ._NAME for each.
    names = [name for name in places if name.lower().endswith(".ovf") and not (is_archive and os.path.basename(name).startswith("._"))]
    if len(names) != 1:
        refuse(f"expected one .ovf file in it, got {len(names)}")
    root = parse(content(places[names[0]]))
    if root.tag.startswith("{http://www.vmware.com/schema/ovf/1/envelope}"):
        refuse("expected OVF 1.0 or 2.0, got OVF 0.9", "export it as OVF 1.0 or 2.0, or import the disk files")
    hrefs = [value for each in root.iterfind("{*}References/{*}File") for key, value in each.attrib.items() if local(key) == "href"]
    manifest = f"{names[0][:-4]}.mf"
    if not is_archive:
        places = beside(path, [manifest, *(name for href in hrefs for name in spellings(href))])

    def place_of(href: str) -> Place | None:
        within = (os.path.join(os.path.dirname(names[0]), name) for name in spellings(href))
        return next((places[name] for name in within if name in places), None)

    if manifest in places:
        sums = re.findall(r"(?im)^\s*SHA(?:2?-)?(\d+) ?\((.+)\) ?= ?(\w+)", content(places[manifest]).decode("utf-8-sig"))
        for bits, name, digest in sums:
            (place_of(name) or {})["checksum"] = f"sha{bits}:{digest}".lower()
    json.dump({"envelope": tree(root), "places": {href: place for href in hrefs if (place := place_of(href))}}, sys.stdout)


if __name__ == "__main__":
    try:
        main(sys.argv[1])
    except tarfile.TarError as error:
        refuse(f"expected a whole tar archive without compression, got: {error}")
    except (ET.ParseError, KeyError, ValueError) as error:
        refuse(f"its description is incomplete or not valid ({error})")
