import { type Cloud, type HostConfig, hostsWith } from "../../config";
import { DEFAULT_ZONE, zonesOf } from "../../config/groups";
import { EXTERNAL, physicalNetworksOn } from "../../config/layout";
import { scriptFile } from "../../core/document";
import { digest, dropInPath, lines, programUnit, slowerPolling, unitPath } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import type { Host } from "../../core/host";
import { hasOwnEndpoints, unforgeable } from "../../hosts/peers";

/** A host's bridges to the physical networks. */

const UPLINK = "openstack-ha-uplink";
/** The tunnels' interface, where `hasOwnEndpoints`. */
export const ENDPOINT = "os-tunnel";
const FOLDER = "/usr/local/lib/openstack-ha/ovn-chassis";
const SENDERS = "/etc/openstack-ha/host-senders";
export const UPLINK_FILES = [unitPath(UPLINK), `${FOLDER}/links.sh`, `${FOLDER}/uplink.sh`];

export function isGateway({ roles }: Pick<Host, "roles">): boolean {
  return roles.includes("network");
}

const bridgeOf = (network: string): string => (network === EXTERNAL ? "br-ex" : `brp-${network}`);

/** `NETWORK:BRIDGE:INTERFACE` */
export function providerList({ providerPorts }: HostConfig): string[] {
  return Object.entries(providerPorts).map(
    ([network, nic]) => `${network}:${bridgeOf(network)}:${nic}`,
  );
}

/** For OVN's controller. */
export function providerIds(cloud: Cloud, host: HostConfig): Record<string, string> {
  const own = physicalNetworksOn(cloud, host.roles);
  const mac = (network: string): string =>
    `0e${digest(`${cloud.stack}/${host.name}/${network}`).slice(0, 10).replace(/../g, ":$&")}`;
  return {
    "ovn-bridge-mappings": own.map(({ name }) => `${name}:${bridgeOf(name)}`).join(),
    // A router is on all hosts, and the switches would see its MAC address jump between them. Also on a network that only gateways have:
    // before 25.03.1, OVN refreshes a router's neighbours from each host of its servers, and its floating IPs then stop for 10 s.
    "ovn-chassis-mac-mappings": own.map(({ name }) => `${name}:${mac(name)}`).join(),
    "ovn-cms-options": isGateway(host) ? gatewayOptions(cloud) : "",
  };
}

/** Each gateway serves all zones. Neutron refuses a router or a network whose hints name a zone without one. */
function gatewayOptions(cloud: Cloud): string {
  const zones = zonesOf(cloud);
  const all = [DEFAULT_ZONE, ...zones].join(":");
  return `enable-chassis-as-gw${zones.length > 0 ? `,availability-zones=${all}` : ""}`;
}

export function needsUplink(cloud: Cloud, host: HostConfig): boolean {
  return providerList(host).length > 0 || hasOwnEndpoints(cloud);
}

/** See uplink.sh. */
function reaction(cloud: Cloud, host: HostConfig): string {
  if (!isGateway(host) || hostsWith(cloud, "network").length === 1) return "stay";
  return host.roles.includes("compute") || providerList(host).length > 1 ? "unmap" : "stop";
}

export function providerFiles(cloud: Cloud, host: Host): ServiceFiles {
  const endpoint = hasOwnEndpoints(cloud) ? `${ENDPOINT}:${host.nics.tunnel}` : "-";
  const command = [`${FOLDER}/uplink.sh`, reaction(cloud, host), endpoint, ...providerList(host)];
  return {
    ...Object.fromEntries(
      ["guard.sh", "links.sh", "uplink.sh"].map((name) => [
        `${FOLDER}/${name}`,
        { content: scriptFile(`ovn-chassis/${name}`), mode: "0755" },
      ]),
    ),
    [SENDERS]: {
      content: lines(
        ...Object.keys(host.providerPorts).map((network) =>
          [bridgeOf(network), ...unforgeable(cloud)].join(" "),
        ),
      ),
    },
    [dropInPath("ovs-vswitchd")]: {
      content: lines("[Service]", `ExecStartPost=${FOLDER}/guard.sh replace-flows ${SENDERS}`),
    },
    ...(needsUplink(cloud, host) && {
      [unitPath(UPLINK)]: {
        content: programUnit(
          "Watch the links to the physical networks",
          command.join(" "),
          ...slowerPolling(cloud),
        ),
      },
    }),
  };
}
