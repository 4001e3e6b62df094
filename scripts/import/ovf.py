"""ovf.py FILE: print the description in an OVA or OVF file as JSON, and where each file is that it names. It unpacks nothing."""

import codecs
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
SHA1_DIGITS = 40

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


def encoding_of(data: bytes) -> str:
    """Trust the bytes before the declaration: XenCenter declares UTF-16 for UTF-8, and editors leave the declaration as it was."""
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    if b"\0" in data[:2]:
        return "utf-16-le" if data[0] else "utf-16-be"
    declared = re.match(rb"""\s*<\?xml[^>]*encoding\s*=\s*["']([\w.-]+)""", data)
    name = declared[1].decode() if declared else "utf-8"
    return "utf-8-sig" if name.lower().startswith("utf") else name


def decoded(data: bytes, what: str) -> str:
    fix = 'save it as UTF-8, with encoding="UTF-8" in its first line'
    try:
        return data.decode(encoding_of(data))
    except LookupError:
        refuse(f"its {what} has an unknown encoding: {encoding_of(data)}", fix)
    except UnicodeError:
        refuse(f"its {what} is not valid in the encoding {encoding_of(data).removesuffix('-sig')}", fix)


def parse(data: bytes) -> ET.Element:
    # oVirt pads it with zeros.
    text = decoded(data, "description").rstrip("\0").lstrip()
    if "<!DOCTYPE" in text.replace("\0", ""):
        refuse("its description has a DOCTYPE, which can name other files")
    return ET.fromstring(text)


def checksums(manifest: str) -> dict[str, str]:
    """Read the standard's lines, and those of sha256sum, by file name."""
    standard = re.findall(r"(?im)^[ \t]*SHA(?:2?-)?(\d+) ?\((.+)\) ?= ?(\w+)", manifest)
    gnu = re.findall(r"(?im)^([\da-f]{40}|[\da-f]{64}|[\da-f]{128}) [ *]([^\r\n]+)", manifest)
    sums = [*standard, *((1 if len(digest) == SHA1_DIGITS else len(digest) * 4, name, digest) for digest, name in gnu)]
    return {name: f"sha{bits}:{digest}".lower() for bits, name, digest in sums}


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

    # In an archive, it can have another name than the description.
    manifests = [name for name in places if name.lower().endswith(".mf") and not os.path.basename(name).startswith("._")]
    for each in [manifest] if manifest in places else manifests:
        for name, checksum in checksums(decoded(content(places[each]), "manifest")).items():
            (place_of(name) or {})["checksum"] = checksum
    json.dump({"envelope": tree(root), "places": {href: place for href in hrefs if (place := place_of(href))}}, sys.stdout)


if __name__ == "__main__":
    try:
        main(sys.argv[1])
    except tarfile.TarError as error:
        refuse(
            f"expected a whole tar archive without compression, got: {error}",
            "unpack it with tar -xf, and name its .ovf file. If that fails, copy it again",
        )
    except (ET.ParseError, KeyError, ValueError) as error:
        refuse(f"its description is incomplete or not valid ({error})")
