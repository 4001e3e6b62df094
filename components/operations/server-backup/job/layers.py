"""How a disk is stored: each GiB as a file with all its data, and then a file for each backup that found changes there.

The files have the format of `rbd export-diff`, and their names sort in the order in which they apply (docs/server-backups.md).
"""

import struct
import zlib
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor
from typing import IO, Any

from pieces import PIECE, REGION, Extent, ahead, all_regions, bounds, changes, pieces

HEAD, END = b"rbd diff v1\n", b"e"
RECORD = struct.Struct("<cQQ")
# A region is read whole again when it has so many files, plus up to as many again: not all regions in the same night.
MOST_FILES = 20

# The sizes of a disk's files, by their names.
type Layers = dict[str, int]


def regions_of(layers: Iterable[str]) -> dict[int, list[str]]:
    regions: dict[int, list[str]] = {}
    for name in sorted(layers):
        regions.setdefault(int(name.partition("-")[0]), []).append(name)
    return regions


def plan(image: Any, stored: Layers, since: str | None, run: str) -> tuple[Layers, dict[str, tuple[int, str | None]]]:
    """Returns the files that stay, and the new ones, each with its region and the snapshot that it follows."""
    kept: Layers = {}
    new: dict[str, tuple[int, str | None]] = {}
    before = regions_of(stored)
    for region in all_regions(image.size()):
        names = before.get(region, [])
        changed = sum(length for _, length in changes(image, region, since))
        sizes = [stored[name] for name in names]
        most = MOST_FILES + zlib.crc32(f"{image.id()} {region}".encode()) % MOST_FILES
        # A restore then reads at most twice the region.
        starts_again = changed > 0 and (len(names) >= most or sum(sizes[1:]) + changed > max(sizes[:1] or [0]) + PIECE)
        if not starts_again:
            kept |= {name: stored[name] for name in names}
        if changed:
            index = 0 if starts_again else len(names)
            new[f"{region:06}-{index:02}-{run}"] = region, since if index else None
    return kept, new


def records(image: Any, region: int, since: str | None, threads: Executor, pace: Callable[[int], None]) -> Iterator[bytes]:
    """It also reads what Ceph reports as discarded, which in a clone may be its parent's data again."""

    def read(piece: Extent) -> list[bytes]:
        offset, length = piece
        pace(length)
        data = image.read(offset, length)
        if len(data) != length:
            raise OSError(f"expected {length} bytes at {offset}, got {len(data)}")
        if data != bytes(length):
            return [RECORD.pack(b"w", offset, length), data]
        return [RECORD.pack(b"z", offset, length)] if since else []

    for parts in ahead(threads, read, pieces(changes(image, region, since))):
        yield from parts


def encode(image: Any, region: int, since: str | None, threads: Executor, pace: Callable[[int], None]) -> Iterator[bytes]:
    yield HEAD
    yield from records(image, region, since, threads, pace)
    yield END


def decode(file: IO[bytes], region: int) -> Iterator[tuple[int, int, bytes | None]]:
    """Offset, length and data of each record. No data means zeros."""
    if file.read(len(HEAD)) != HEAD:
        raise OSError(f"{file.name} doesn't begin like a backup")
    while (head := file.read(RECORD.size)) != END:
        kind, offset, length = RECORD.unpack(head) if len(head) == RECORD.size else (b"", 0, 0)
        is_valid = kind in (b"w", b"z") and length <= PIECE and offset // REGION == region
        data = file.read(length) if is_valid and kind == b"w" else None
        if not is_valid or (data is not None and len(data) != length):
            raise OSError(f"{file.name} is damaged before byte {file.tell()}")
        yield offset, length, data


def write_all(image: Any, found: Iterable[tuple[int, int, bytes | None]], threads: Executor) -> None:
    """They must not overlap."""

    def write(record: tuple[int, int, bytes | None]) -> None:
        offset, length, data = record
        if data is None:
            image.write_zeroes(offset, length)
        else:
            image.write(data, offset)

    for _ in ahead(threads, write, found):
        pass


def apply(image: Any, region: int, files: Iterable[str], threads: Executor) -> None:
    """Whatever the region has, it then has the data of these files."""
    image.write_zeroes(*bounds(region, image.size()))
    for name in files:
        with open(name, "rb") as file:
            write_all(image, decode(file, region), threads)
