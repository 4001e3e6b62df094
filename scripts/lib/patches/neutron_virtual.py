"""Tell OVN of each port that may take a shared address, as of a keepalived pair. OVN calls those the parents of a virtual port.

While the address is in use, its port has a host, so any update of that port binds it. Neutron then no longer finds it for a new parent.
"""

import logging
from typing import Any

from after_import import after_import

OVSDB = "neutron.plugins.ml2.drivers.ovn.mech_driver.ovsdb"
# As often as Neutron's own comparison with OVN.
EVERY_SECONDS = 300


def virtual_ports(switch: Any) -> dict[str, Any]:
    """By their addresses."""
    return {port.options.get("virtual-ip"): port for port in switch.ports if port.type == "virtual"}


@after_import(f"{OVSDB}.ovn_client")
def find_bound_ports(module: Any) -> None:
    change_unbound = module.OVNClient._set_unset_virtual_port_type

    def change_all(self: Any, context: Any, txn: Any, parent_port: Any, addresses: Any, unset: bool = False) -> None:
        change_unbound(self, context, txn, parent_port, addresses, unset)
        north = self._nb_idl
        switch = north.lookup("Logical_Switch", module.utils.ovn_name(parent_port["network_id"]), None) if addresses else None
        for address, port in virtual_ports(switch).items() if switch else ():
            if address in addresses and unset:
                txn.add(north.unset_lswitch_port_to_virtual_type(port.name, parent_port["id"], if_exists=True))
            elif address in addresses:
                txn.add(north.set_lswitch_port_to_virtual_type(port.name, address, parent_port["id"], if_exists=True))

    module.OVNClient._set_unset_virtual_port_type = change_all


@after_import(f"{OVSDB}.maintenance")
def add_missing_parents(module: Any) -> None:
    """Two workers that each add a parent at the same time also lose one of them."""

    def add_virtual_parents(self: Any) -> None:
        north = self._nb_idl
        for switch in north.ls_list().execute(check_error=True):
            shared = virtual_ports(switch)
            for parent in [each for each in switch.ports if each.type != "virtual"] if shared else ():
                for address in shared.keys() & module.utils.get_allowed_address_pairs_ip_addresses_from_ovn_port(parent):
                    port = shared[address]
                    if parent.name not in port.options.get("virtual-parents", "").split(","):
                        logging.getLogger(module.__name__).warning("Letting the port %s take the address %s", parent.name, address)
                        north.set_lswitch_port_to_virtual_type(port.name, address, parent.name, if_exists=True).execute(check_error=True)

    module.DBInconsistenciesPeriodics.add_virtual_parents = module.has_lock_periodic(spacing=EVERY_SECONDS)(add_virtual_parents)
