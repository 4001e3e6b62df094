import type { Stack } from "../project/open";
import { stackCatalogue } from "../project/stack-file";
import { needHostFiles } from "../../components/access/ssh";
import { findService } from "../../components/core/catalogue";
import { asRoot } from "../../components/core/document";
import { followRequest, requestId } from "../operations/request";
import { FOUND_PROBLEM } from "../outcome";
import { knownHost } from "../terminal";
import { run as ssh } from "./ssh";

/** Folders in /var/log, and beginnings of units, that have another name than their service. */
const FOLDERS: Readonly<Record<string, string>> = {
  amphora: "octavia",
  "controller-chassis": "ovn",
  horizon: "apache2",
  mariadb: "mysql",
  "neutron-metadata": "neutron",
  "nova-compute": "nova",
  "ovn-chassis": "ovn",
};
const UNITS: Readonly<Record<string, readonly string[]>> = {
  amphora: ["octavia-worker", "octavia-health-manager", "openstack-ha-amphora"],
  backup: ["openstack-job-backup"],
  capacity: ["openstack-ha-capacity", "openstack-job-balance"],
  "controller-chassis": ["ovn-controller"],
  exporters: ["prometheus-node-exporter", "openstack-job-checks"],
  horizon: ["apache2"],
  housekeeping: ["logrotate", "openstack-job-metering", "openstack-job-purge"],
  "instance-ha": ["openstack-ha-instances"],
  logs: ["openstack-ha-logs"],
  "mariadb-exporter": ["prometheus-mysqld-exporter"],
  "neutron-metadata": ["neutron-ovn-metadata-agent"],
  "ovn-chassis": ["ovn-controller"],
  pacemaker: ["pacemaker", "corosync", "sbd", "openstack-ha-external"],
  "server-exporter": ["openstack-ha-server-exporter"],
  time: ["chrony"],
  watchdog: ["openstack-ha-watchdog"],
};

interface Options {
  readonly follow?: boolean;
  readonly request?: string;
}

export function run(
  stack: Stack,
  { follow, request }: Options,
  host?: string,
  service?: string,
): Promise<number> {
  if (request !== undefined && host === undefined) return printRequest(stack, requestId(request));
  if (request !== undefined || host === undefined || service === undefined)
    throw new Error(
      "expected a host and a service, or only --request. Fix: ./cloud logs HOST SERVICE",
    );
  const catalogue = stackCatalogue(stack.name);
  const names = catalogue.services.map(({ name }) => name);
  const entry = findService(catalogue, service);
  if (!entry)
    throw new Error(`expected a service, got ${service}. Fix: choose from ${names.join(", ")}`);
  const ofSite = entry.module ? [...(entry.units ?? []), ...(entry.ownUnits ?? [])] : [];
  const units = (UNITS[service] ?? [service, ...ofSite]).map((unit) => `-u '${unit}*'`).join(" ");
  const files = `/var/log/openstack-ha/${service}-*.log /var/log/${FOLDERS[service] ?? service}/*.log`;
  // Some daemons write to the journal only.
  const command = follow
    ? `journalctl -f -n 20 ${units} & tail -n 20 -F ${files}`
    : `journalctl --no-pager -n 100 ${units}; tail -n 100 ${files}; true`;
  const printLogs = asRoot(knownHost(stack.cloud(), host), `sh -c "${command}" 2>/dev/null`);
  return ssh(stack, {}, host, [printLogs]);
}

async function printRequest(stack: Stack, id: string): Promise<number> {
  const cloud = stack.cloud();
  needHostFiles(stack.name);
  const { lines, problems } = await followRequest(cloud, id);
  for (const line of lines) console.log(line);
  for (const problem of problems) console.error(`warning: lines may be missing from ${problem}`);
  if (lines.length === 0) console.error(`no log has ${id}`);
  return lines.length === 0 || problems.length > 0 ? FOUND_PROBLEM : 0;
}
