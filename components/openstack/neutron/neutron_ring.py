"""Let a worker of Neutron's API replace one that was killed. That one is still in OVN's hash ring, under the same id."""

from typing import Any

from neutron.db import ovn_hash_ring_db

add_node = ovn_hash_ring_db.add_node


def replace_node(context: Any, group_name: str, node_uuid: str, created_at: Any = None) -> Any:
    ovn_hash_ring_db.remove_node_by_uuid(context, node_uuid)
    return add_node(context, group_name, node_uuid, created_at)


ovn_hash_ring_db.add_node = replace_node
