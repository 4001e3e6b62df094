import type { Cloud, HostConfig } from "../../config";
import { hasTunnelsOnControllers } from "../../config/layout";
import { type Check, withParams } from "../../core/document";
import type { Host } from "../../core/host";
import { lines } from "../../util/render";
import { inClear, type Service, type ServiceFiles, udp } from "../../core/service";
import { identityPath, TRUST_CONTROLLERS } from "../../security/identities";
import { offersTls, usesTls } from "../../core/tls-stages";
import { ovnDatabase } from "../ovn/connections";
import { ovnProbeMs } from "../ovn/ovn";
import { hasOwnEndpoints, tunnelEndpoint } from "../../hosts/peers";
import {
  ENDPOINT,
  isGateway,
  needsUplink,
  providerFiles,
  providerIds,
  providerList,
  UPLINK_FILES,
} from "./providers";

/** The bridge that carries the tunnels where packets are switched in userspace. */
const TUNNEL_BRIDGE = "br-tun";

/** It is connected to the southbound database, and its bridges carry what they have to. */
const check: Check = (cloud, host) => ({
  params: {
    bridge_address: inUserspace(cloud) ? bridgeAddress(cloud, host) : "",
    gateway: isGateway(host),
    providers: providerList(host),
    tunnel_bridge: TUNNEL_BRIDGE,
  },
  verify: ["ovn-chassis/links.sh", "ovn-chassis/verify.sh"],
});

/** Open vSwitch and OVN's controller on compute and network hosts; the latter are gateways. */
export const ovnChassis: Service = {
  name: "ovn-chassis",
  layer: "openstack",
  roles: ["compute", "network"],
  stoppedByDrain: true,
  needsCompute: true,
  mode: "per host",
  manager: "systemd",
  why: "connects the servers (VMs) of its host. On a network host, it is also a gateway",
  whenItDies:
    "systemd restarts it. If a gateway's host dies, the next gateway of each router takes over",
  health: "Open vSwitch runs, OVN's controller is connected, and all bridges and ports are up",
  memoryMiB: 100,
  operations: {
    update: {
      units: ["ovsdb-server.service", "ovs-vswitchd.service", "ovn-controller.service"],
      movesServers: true,
    },
  },
  packages: ["openvswitch-switch", "ovn-host"],
  units: [
    "openvswitch-switch.service",
    "ovn-controller.service",
    "ovn-host.service",
    "ovs-record-hostname.service",
  ],
  ports: [
    {
      ...udp(
        6081,
        "Geneve, on the tunnel network",
        inClear(
          "it carries the packets of tenants, who encrypt what they need to. IPsec would cost much of the throughput",
        ),
      ),
      peers: "tunnel",
    },
    { ...udp(3784, "BFD, in the tunnels", inClear("it is inside Geneve")), listens: false },
  ],
  impacts: [
    {
      files: [
        "/etc/openvswitch/system-id.conf",
        "/etc/systemd/network/40-*",
        "/etc/systemd/network/zz-*",
      ],
      how: "restarts",
      what: "OVN's controller",
      turns: false,
      notice:
        "servers (VMs) on the host lose packets for seconds. If it is a gateway, so do floating IPs",
      apiCallsMayFail: false,
      serversPause: true,
    },
    {
      files: UPLINK_FILES,
      how: "restarts",
      what: "the watch over a gateway's link",
      turns: false,
      notice: "nobody",
      apiCallsMayFail: false,
    },
  ],
  watched: {
    // Floating IPs need it to learn MAC addresses. In a big cloud it can compute for minutes without an answer.
    "ovn-controller.service": {
      seconds: 5,
      wake: ["ovn-appctl", "-t", "ovn-controller", "version"],
    },
    // What all packets of servers pass.
    "ovs-vswitchd.service": { seconds: 5 },
    "ovsdb-server.service": { seconds: 60 },
  },
  check,
  departure: { forget: "ovn-chassis/forget.sh" },
  needs: ["ovn"],
  stages: {
    configure: {
      content: ({ cloud, host }) => ({
        files: {
          ...chassisFiles(cloud, host),
          ...providerFiles(cloud, host),
          ...connectionFiles(cloud, host),
        },
        // Its name until 0.3.1.
        ...(ownPort(host) ? { absent: [networkFile(ownPort(host)!)] } : {}),
      }),
    },
    start: {
      content: ({ cloud, host }) => ({
        ...withParams(check(cloud, host), {
          ...chassisParams(cloud, host),
          files: Object.keys(chassisFiles(cloud, host)),
        }),
        script: ["ovn-chassis/start.sh", ...(usesTls(cloud) ? ["ovn-chassis/connections.sh"] : [])],
      }),
    },
  },
};

/** The same on controllers that have neither of those roles, if they need a port on a network of Neutron. */
export const controllerChassis: Service = {
  ...ovnChassis,
  name: "controller-chassis",
  roles: ["controller"],
  exceptRoles: ovnChassis.roles,
  rare: true,
  when: hasTunnelsOnControllers,
  why: "connects a controller to the amphorae, unless ovn-chassis runs there",
  whenItDies: "systemd restarts it. The other controllers still reach the amphorae",
  operations: { update: { units: ovnChassis.operations!.update!.units! } },
};

export function inUserspace(cloud: Cloud): boolean {
  return cloud.neutron.datapath === "userspace";
}

function bridgeAddress(cloud: Cloud, host: HostConfig): string {
  const { address, prefix } = tunnelEndpoint(cloud, host);
  return `${address}/${prefix}`;
}

function tunnelNic(cloud: Cloud, { nics }: Host): string {
  return hasOwnEndpoints(cloud) ? ENDPOINT : nics.tunnel;
}

/** Its port on the external network, unless the host needs that one too. */
function ownPort({ nics, providerPorts: { external }, roles }: Host): string | undefined {
  const used = [
    nics.management,
    nics.tunnel,
    nics.storage,
    ...(roles.includes("controller") ? [nics.api] : []),
  ];
  return external === undefined || used.includes(external) ? undefined : external;
}

function chassisParams(
  cloud: Cloud,
  host: Host,
): Record<string, string | number | readonly string[]> {
  const ids: Record<string, string> = {
    hostname: host.name,
    "ovn-bridge-datapath-type": inUserspace(cloud) ? "netdev" : "system",
    ...providerIds(cloud, host),
    "ovn-encap-ip": tunnelEndpoint(cloud, host).address,
    "ovn-encap-type": "geneve",
    "ovn-remote-probe-interval": String(ovnProbeMs(cloud)),
    "ovn-remote": ovnDatabase(cloud, "chassis"),
    "system-id": host.name,
  };
  return {
    external_ids: Object.entries(ids).map(([key, value]) => `${key}=${value}`),
    certificates: offersTls(cloud)
      ? [identityPath("host"), identityPath("host"), TRUST_CONTROLLERS]
      : [],
    ...(usesTls(cloud) && { connections: cloud.security.connectionsPerPort }),
    management: host.addresses.management,
    mtu: cloud.networks.tunnel.mtu,
    uplink_files: needsUplink(cloud, host) ? UPLINK_FILES : [],
    tunnel_nic: tunnelNic(cloud, host),
    tunnel_parent: host.nics.tunnel,
  };
}

/** The kernel's table has the connections of servers, and those of the host itself. A container can't change it. */
function connectionFiles(cloud: Cloud, { confinesGuests }: Host): ServiceFiles {
  if (!usesTls(cloud) || inUserspace(cloud) || !confinesGuests) return {};
  const most = 20 * cloud.security.connectionsPerPort;
  return {
    "/etc/modules-load.d/openstack-ha-connections.conf": { content: lines("nf_conntrack") },
    "/etc/sysctl.d/90-openstack-ha-connections.conf": {
      content: lines(
        `net.netfilter.nf_conntrack_buckets = ${Math.ceil(most / 2)}`,
        `net.netfilter.nf_conntrack_max = ${most}`,
      ),
    },
  };
}

function chassisFiles(cloud: Cloud, host: Host): ServiceFiles {
  const port = ownPort(host);
  return {
    // Open vSwitch would make up another name at each start.
    "/etc/openvswitch/system-id.conf": { content: `${host.name}\n` },
    ...(inUserspace(cloud)
      ? {
          // Where packets are switched in userspace the tunnels' address has to be on a bridge that holds the port.
          [networkFile(TUNNEL_BRIDGE)]: {
            content: network(TUNNEL_BRIDGE, [`Address=${bridgeAddress(cloud, host)}`]),
          },
          [networkFile(tunnelNic(cloud, host))]: { content: network(tunnelNic(cloud, host)) },
          ...(host.roles.includes("compute") ? { [networkFile("taps")]: { content: TAPS } } : {}),
        }
      : {}),
    // Sorts after a file of the host's own, which may give the port VLANs.
    ...(port ? { [`/etc/systemd/network/zz-${port}.network`]: { content: network(port) } } : {}),
  };
}

/**
 * Guests' ports stay up. Where packets are switched in userspace, Open vSwitch makes a port promiscuous by writing the flags that
 * it read when it found the port (update_flags in its lib/netdev-linux.c), and so takes down again what libvirt brought up
 * in between: a guest in a hundred got no address.
 */
const TAPS = network("tap*", [], ["ActivationPolicy=always-up", "RequiredForOnline=no"]);

/** Sorts before the files that the host was installed with. */
function networkFile(nic: string): string {
  return `/etc/systemd/network/40-${nic}.network`;
}

/** A port that is up, with these addresses and no others. */
function network(
  nic: string,
  settings: readonly string[] = [],
  link: readonly string[] = [],
): string {
  return lines(
    "[Match]",
    `Name=${nic}`,
    "",
    ...(link.length > 0 ? ["[Link]", ...link, ""] : []),
    "[Network]",
    ...settings,
    "ConfigureWithoutCarrier=yes",
    "IPv6AcceptRA=no",
    "LinkLocalAddressing=no",
  );
}
