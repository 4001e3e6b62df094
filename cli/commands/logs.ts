import { asRoot } from "../../components/core/document";
import { SERVICES } from "../../components/services";
import { stackCloud } from "../project/stack";
import { knownHost } from "../terminal";
import { run as ssh } from "./ssh";

/** Folders in /var/log, and beginnings of units, that have another name than their service. */
const FOLDERS: Readonly<Record<string, string>> = {
  horizon: "apache2",
  mariadb: "mysql",
  "neutron-metadata": "neutron",
  "nova-compute": "nova",
  "ovn-chassis": "ovn",
};
const UNITS: Readonly<Record<string, readonly string[]>> = {
  horizon: ["apache2"],
  "instance-ha": ["openstack-ha-instances"],
  "neutron-metadata": ["neutron-ovn-metadata-agent"],
  "ovn-chassis": ["ovn-controller"],
  pacemaker: ["pacemaker", "corosync", "sbd", "openstack-ha-external"],
  watchdog: ["openstack-ha-watchdog"],
};

export function run(
  stack: string,
  { follow }: { readonly follow?: boolean },
  host: string,
  service: string,
): Promise<number> {
  const names = SERVICES.map(({ name }) => name);
  if (!names.includes(service))
    throw new Error(`expected a service, got ${service}. Fix: choose from ${names.join(", ")}`);
  const units = (UNITS[service] ?? [service]).map((unit) => `-u '${unit}*'`).join(" ");
  const files = `/var/log/openstack-ha/${service}-*.log /var/log/${FOLDERS[service] ?? service}/*.log`;
  // Some daemons write to the journal only.
  const command = follow
    ? `journalctl -f -n 20 ${units} & tail -n 20 -F ${files}`
    : `journalctl --no-pager -n 100 ${units}; tail -n 100 ${files}; true`;
  const printLogs = asRoot(knownHost(stackCloud(stack), host), `sh -c "${command}" 2>/dev/null`);
  return ssh(stack, {}, host, [printLogs]);
}
