"""Call code of Neutron that no other test reaches, and print what its patches make of it."""

import json
from datetime import timedelta
from unittest import mock

from neutron.common.ovn import hash_ring_manager
from neutron.plugins.ml2.drivers import type_vlan
from oslo_config import cfg
from oslo_utils import timeutils


def reads_ring(seconds):
    ring = hash_ring_manager.HashRingManager.__new__(hash_ring_manager.HashRingManager)
    ring.__dict__.update(_hash_ring=mock.Mock(), _check_hashring_startup=False, _group="group", admin_ctx=None)
    ring._last_time_loaded = timeutils.utcnow() - timedelta(seconds=seconds)
    with mock.patch.object(hash_ring_manager, "db_hash_ring") as database:
        ring._load_hash_ring()
    return database.get_active_nodes.called


def vlan_from():
    cfg.CONF.set_override("network_vlan_ranges", ["provider", "tenants:200:299"], "ml2_type_vlan")
    driver = mock.Mock(reserve_provider_segment=lambda _, segment, __: segment["physical_network"])
    return type_vlan.VlanTypeDriver.allocate_tenant_segment(driver, None)


print(json.dumps({"reads_ring": [reads_ring(0), reads_ring(30)], "vlan_from": vlan_from()}))
