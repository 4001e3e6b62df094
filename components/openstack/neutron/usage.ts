import type { Measure } from "../../core/operations";

export const usage: readonly Measure[] = [
  {
    name: "addressHours",
    title: "address hours",
    // The ports of floating IPs and of gateways belong to no project. Neutron keeps nothing of what was deleted.
    query: [
      "SELECT port.id, COALESCE(floating.project_id, router.project_id, port.project_id), COUNT(*), facts.created_at, facts.updated_at, NULL",
      "FROM neutron.ports port JOIN neutron.externalnetworks USING (network_id)",
      "JOIN neutron.ipallocations address ON address.port_id = port.id AND IS_IPV4(ip_address)",
      "JOIN neutron.standardattributes facts ON facts.id = port.standard_attr_id",
      "LEFT JOIN neutron.floatingips floating ON floating.floating_port_id = port.id",
      "LEFT JOIN neutron.routers router ON router.gw_port_id = port.id",
      "WHERE device_owner != 'network:distributed' GROUP BY port.id",
    ].join(" "),
  },
];
