"""Goes through a disk in pieces, with a few under way."""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Executor, Future
from typing import Any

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
