import type { OpenStack } from "../../../components/access/openstack";
import { plural } from "../../../components/util/text";
import {
  API_SECONDS,
  type ApiServer,
  attachmentsOf,
  deviceName,
  NETWORK,
  neutron,
  type Neutron,
  reaches,
  rootAttachment,
  volumesOf,
} from "../api";
import type { Server } from "../plan";
import { isAutomatic, isIn, isSameAddress, Networks, portsOfServer } from "./addresses";
import type { Boot } from "./boot";
import { bootProperties, busesOf } from "./hardware";
import { marked, refuse, type Tenant } from "./target";
import { findVolume } from "./volumes";

/** Compares a new server with its plan. */

export interface Result {
  readonly admin: OpenStack;
  readonly tenant: Tenant;
  readonly server: Server;
  readonly found: ApiServer;
}

type Value = boolean | number | string | undefined | readonly (number | string)[];

function same({ found, server }: Result, what: string, expected: Value, got: Value): void {
  const [a, b] = [expected, got].map((each) => [each ?? []].flat().join(", ") || "none");
  if (a !== b)
    refuse(
      server.name,
      `expected ${what} ${a!}, got ${b!}`,
      `delete the new server ${found.id}, which keeps its volumes, and run the command again`,
    );
}

const PREFIXES: Readonly<Record<string, string>> = { ide: "hd", virtio: "vd" };

async function verifyDisks(result: Result): Promise<void> {
  const { admin, found, server, tenant } = result;
  const all = await volumesOf(admin, tenant.id);
  const attachments = await attachmentsOf(admin, found.id);
  const volumes = server.disks.map((disk) => findVolume(all, disk));
  const numberOf = ({ volumeId }: { volumeId: string }): number | string =>
    volumes.findIndex((each) => each?.id === volumeId) + 1 || volumeId;
  const root = rootAttachment(found, attachments);
  same(result, "the boot disk", 1, root && numberOf(root));
  // Nova counts the devices of each kind by itself.
  const prefixes = busesOf(server).map((bus) => PREFIXES[bus] ?? "sd");
  for (const prefix of ["hd", "sd", "vd"])
    same(
      result,
      `as /dev/${prefix}* the disks`,
      prefixes.flatMap((each, i) => (each === prefix ? i + 1 : [])),
      attachments
        .map((each) => ({ ...each, device: deviceName(each.device) }))
        .filter(({ device }) => device.startsWith(prefix))
        .sort((a, b) => a.device.length - b.device.length || a.device.localeCompare(b.device))
        .map(numberOf),
    );
  const properties = volumes[0]!.volume_image_metadata ?? {};
  for (const [key, value] of Object.entries(bootProperties(server)))
    // A server that 0.5.0 has left unfinished has neither.
    if (key in properties || !["hw_qemu_guest_agent", "os_shutdown_timeout"].includes(key))
      same(result, key, value, properties[key]);
}

/** @returns their MAC addresses, in the plan's order. */
async function verifyPorts(result: Result): Promise<string[]> {
  const { admin, found, server, tenant } = result;
  const there = await neutron(admin, "ports", { device_id: found.id });
  const networks = await Networks.of(admin);
  same(result, "a port count of", server.ports.length, there.length);
  const macs = [];
  for (const [i, planned] of portsOfServer(server).entries()) {
    const port = there.find(({ description }) => description === marked(planned.id));
    const of = `of port ${i + 1}`;
    const network_id = networks.usable(tenant.id, planned.network)?.id;
    same(result, `the network ${of}`, network_id ?? planned.network, port?.network_id);
    const { admin_state_up, fixed_ips, id, mac_address } = port!;
    same(result, `the MAC address ${of}`, planned.mac ?? mac_address, mac_address);
    same(result, `enabled ${of}`, planned.enabled, admin_state_up);
    const automatic = (await neutron(admin, "subnets", { network_id: network_id! })).filter(
      isAutomatic,
    );
    const addresses = planned.addresses.filter((address) =>
      automatic.every(({ cidr }) => !isIn(cidr, address)),
    );
    same(
      result,
      `the addresses ${of}`,
      addresses,
      addresses.filter((address) =>
        fixed_ips.some(({ ip_address }) => isSameAddress(ip_address, address)),
      ),
    );
    if (planned.enabled && found.status === "ACTIVE")
      await reaches(`port ${i + 1} of ${server.name}`, ["ACTIVE"], API_SECONDS, () =>
        admin.get<Neutron["ports"]>(NETWORK, `/v2.0/ports/${id}`, "port"),
      );
    macs.push(mac_address);
  }
  return macs;
}

/** What OpenStack's records say. @returns its cards' MAC addresses. */
export async function verifyRecords(result: Result): Promise<string[]> {
  const { found, server } = result;
  same(result, "the flavor", server.flavor, found.flavor.original_name);
  if (server.hostname)
    same(result, "the hostname", server.hostname, found["OS-EXT-SRV-ATTR:hostname"]);
  await verifyDisks(result);
  return verifyPorts(result);
}

/** What the running server shows. Without `boot`, it was off already. */
export function verifyBoot(
  result: Result,
  macs: readonly string[],
  boot: Boot | undefined,
): { checked: string[]; unchecked: string[] } {
  const { disks, firmware, hostname, ports, secureBoot, shutdown } = result.server;
  if (boot)
    same(
      result,
      "the cards",
      macs,
      boot.counters.nic_details.map(({ mac_address }) => mac_address),
    );
  const state = boot?.lines
    .map((line) => /Secure ?boot (enabled|disabled)/i.exec(line)?.[1])
    .findLast(Boolean);
  if (secureBoot && state) same(result, "Secure Boot", "enabled", state);
  const only = (holds: unknown, text: string): string[] => (holds ? [text] : []);
  return {
    checked: [
      `Nova has its ${[plural(disks.length, "disk"), plural(ports.length, "port"), ...only(hostname, "hostname")].join(", ")} and ${firmware.toUpperCase()} as planned`,
      ...only(secureBoot && state, "its kernel reports Secure Boot"),
      ...(boot?.sign ? [boot.sign] : []),
    ],
    unchecked: [
      ...only(!boot, "that it boots, because it is off"),
      ...only(
        boot && !boot.sign,
        "that it boots, because its serial console and its counters don't tell",
      ),
      ...only(secureBoot && !state, "that its system sees Secure Boot"),
      ...only(shutdown === "force", "that its source was shut down cleanly"),
      "its services, and the addresses and mounts inside it",
    ],
  };
}
