"""oslo.messaging looks for the answer to a call only twice a second, and to start a server takes 20 calls."""

from __future__ import annotations

from after_import import after_import

# Without an import of typing, which would slow down each program that a daemon runs.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


@after_import("oslo_messaging._drivers.amqpdriver")
def look_sooner(driver: Any) -> None:
    # Only the pause changes, so upstream's fixes to this method still apply.
    get = driver.ReplyWaiters.get
    get.__code__ = get.__code__.replace(co_consts=tuple(0.02 if each == 0.5 else each for each in get.__code__.co_consts))
