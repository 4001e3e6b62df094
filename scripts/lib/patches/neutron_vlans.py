"""A project's network gets a VLAN only from a range in `network_vlan_ranges`.

A physical network has to be in that option to carry provider VLANs. Without a range there, Neutron would give projects any of its VLANs.
"""

from contextlib import suppress
from typing import Any

from after_import import after_import


def allocate_from_ranges(self: Any, context: Any, filters: Any = None) -> Any:
    from neutron_lib.exceptions import NoNetworkAvailable
    from oslo_config import cfg

    for name in dict.fromkeys(each.split(":")[0] for each in cfg.CONF.ml2_type_vlan.network_vlan_ranges if ":" in each):
        with suppress(NoNetworkAvailable):
            return self.reserve_provider_segment(context, {"physical_network": name}, filters)
    # Neutron goes on with tunnels.
    return None


@after_import("neutron.plugins.ml2.drivers.type_vlan")
def keep_to_ranges(vlans: Any) -> None:
    vlans.VlanTypeDriver.allocate_tenant_segment = allocate_from_ranges
