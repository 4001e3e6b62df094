"""OSSA-2026-051: the name of an iSCSI initiator has only the characters of such a name. LIO's tools make a path of it, as root."""

import re
from typing import Any

from after_import import after_import


@after_import("cinder.volume.targets.lio")
def check_names(lio: Any) -> None:
    def guarded(method: Any) -> Any:
        def call(self: Any, volume: Any, connector: Any, **options: Any) -> Any:
            # Without a connector, Cinder ends all connections.
            if connector and not re.fullmatch(r"\w[\w.:-]*", str(connector.get("initiator", ""))):
                raise lio.exception.InvalidInput(reason="expected the name of an iSCSI initiator, such as iqn.2004-10.com.example:host")
            return method(self, volume, connector, **options)

        return call

    for each in ("initialize_connection", "terminate_connection"):
        setattr(lio.LioAdm, each, guarded(getattr(lio.LioAdm, each)))
