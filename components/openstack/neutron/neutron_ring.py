"""Two changes to OVN's hash ring, which says which worker of Neutron's API handles an event.

A worker replaces one that was killed. That one is still in the ring, under the same id.

A worker reads the ring again after seconds instead of a minute. Until then, it would leave events to a fenced controller.
"""

from datetime import timedelta
from typing import Any

from neutron.common.ovn.hash_ring_manager import HashRingManager
from neutron.db import ovn_hash_ring_db
from oslo_utils import timeutils

# Two small queries, and only while there are events.
KEPT = timedelta(seconds=5)

add_node = ovn_hash_ring_db.add_node
load = HashRingManager._load_hash_ring


def replace_node(context: Any, group_name: str, node_uuid: str, created_at: Any = None) -> Any:
    ovn_hash_ring_db.remove_node_by_uuid(context, node_uuid)
    return add_node(context, group_name, node_uuid, created_at)


def load_sooner(self: Any, refresh: bool = False) -> None:
    load(self, refresh or self._last_time_loaded is None or timeutils.utcnow() - self._last_time_loaded > KEPT)


ovn_hash_ring_db.add_node = replace_node
HashRingManager._load_hash_ring = load_sooner
