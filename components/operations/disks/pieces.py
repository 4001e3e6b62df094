"""Goes through a disk in pieces, with a few under way."""

import threading
import time
from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor, Future
from contextlib import suppress
from typing import Any

import rbd

# A disk is looked at a GiB at a time, so its size doesn't count for memory.
REGION = 1 << 30
# Ceph's objects have this size.
PIECE = 4 << 20
AHEAD = 4

type Extent = tuple[int, int]


def bounds(region: int, size: int) -> Extent:
    return region * REGION, min(REGION, size - region * REGION)


def all_regions(size: int) -> range:
    return range(-(-size // REGION))


def changes(image: Any, region: int, since: str | None) -> list[Extent]:
    """Since no snapshot, that is all data, also that of a clone's parent."""
    found: list[Extent] = []
    # Not by whole objects: 4 KiB would cost 4 MiB.
    image.diff_iterate(*bounds(region, image.size()), since, lambda offset, length, _: found.append((offset, length)))
    return found


def pieces(extents: Iterable[Extent]) -> Iterator[Extent]:
    for start, length in extents:
        offset, end = start, start + length
        while offset < end:
            size = min(end - offset, PIECE - offset % PIECE)
            yield offset, size
            offset += size


def ahead[T, R](threads: Executor, work: Callable[[T], R], things: Iterable[T]) -> Iterator[R]:
    """Like `map`. None is left running, because the caller closes what they use."""
    waiting: deque[Future[R]] = deque()
    try:
        for each in things:
            waiting.append(threads.submit(work, each))
            if len(waiting) == AHEAD:
                yield waiting.popleft().result()
        while waiting:
            yield waiting.popleft().result()
    finally:
        for future in waiting:
            future.exception()


class Pace:
    """Limits the reads from Ceph."""

    def __init__(self, bytes_per_second: int) -> None:
        self.rate, self.free, self.read, self.lock = bytes_per_second, 0.0, 0, threading.Lock()

    def __call__(self, count: int) -> None:
        with self.lock:
            now = time.monotonic()
            start = max(self.free, now)
            self.free, self.read = start + count / self.rate, self.read + count
        time.sleep(start - now)


def parent_of(image: Any) -> str | None:
    with suppress(rbd.ImageNotFound):
        return str(image.parent_id())
    return None
