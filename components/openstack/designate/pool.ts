import { type Cloud, hostsWith } from "../../config";
import { sortedJson } from "../../core/document";

/** What Designate, BIND and Neutron know of each other. */

export const DESIGNATE_PORT = 9001;
export const MDNS_PORT = 5354;
/** It lists all zones (RFC 9432). So a BIND that was down or is new gets them by itself. */
export const CATALOG = "catalog.openstack-ha.invalid.";

export const hasDesignate = ({ services }: Cloud): boolean => services.includes("designate");

export const nameServers = (cloud: Cloud): string[] =>
  hostsWith(cloud, "controller").map(({ addresses }) => addresses.management);

export function poolFile(cloud: Cloud): string {
  const at = (port: number): object[] => nameServers(cloud).map((host) => ({ host, port }));
  return sortedJson([
    {
      name: "default",
      description: "BIND on the controllers",
      catalog_zone: { catalog_zone_fqdn: CATALOG, catalog_zone_refresh: 60 },
      ns_records: [{ hostname: `${cloud.designate.nameserver}.`, priority: 1 }],
      nameservers: at(53),
      // With a catalog, Designate sends them nothing but NOTIFY.
      targets: at(53).map((options) => ({ type: "fake", masters: at(MDNS_PORT), options })),
    },
  ]);
}
