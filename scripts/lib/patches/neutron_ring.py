"""Two changes to OVN's hash ring, which says which worker of Neutron's API handles an event.

A worker replaces one that was killed. That one is still in the ring, under the same id.

A worker reads the ring again after seconds instead of a minute. Until then, it would leave events to a fenced controller.
"""

from typing import Any

from after_import import after_import

# Two small queries, and only while there are events.
KEPT_SECONDS = 5


@after_import("neutron.db.ovn_hash_ring_db")
def replace_killed(ring: Any) -> None:
    add_node = ring.add_node

    def replace_node(context: Any, group_name: str, node_uuid: str, created_at: Any = None) -> Any:
        ring.remove_node_by_uuid(context, node_uuid)
        return add_node(context, group_name, node_uuid, created_at)

    ring.add_node = replace_node


@after_import("neutron.common.ovn.hash_ring_manager")
def read_sooner(module: Any) -> None:
    load = module.HashRingManager._load_hash_ring

    def load_sooner(self: Any, refresh: bool = False) -> None:
        last = self._last_time_loaded
        load(self, refresh or last is None or (module.timeutils.utcnow() - last).total_seconds() > KEPT_SECONDS)

    module.HashRingManager._load_hash_ring = load_sooner
