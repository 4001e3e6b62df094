import { lines } from "../util/render";
import {
  encrypted,
  type Port,
  PROXIED,
  type ServiceFiles,
  type Target,
  tcp,
} from "../core/service";
import { type Cloud, hostsWith, type NetworkName, type Role } from "../config";
import { tenantRanges } from "../config/providers";
import { contains, isVersion6 } from "../config/spans";
import { runsOn } from "../core/runs-on";
import { grouped } from "../util/text";
import { metricsPorts, openPorts, portAt } from "../core/ports";
import { requiresTls } from "../core/tls-stages";
import { hostPeers, rolePeers, tunnelPeers } from "./peers";

const FIREWALL = "/etc/openstack-ha/firewall.nft";
/** Tables of services. They load with the firewall, because a restart of nftables.service removes all. */
export const MORE_RULES = "/etc/openstack-ha/firewall.d";

/**
 * Linux accepts a packet for any of its addresses on every interface. A project member could therefore reach the management
 * address of a controller through the controller's external address, with a route on his own router.
 */
export function firewallFiles(target: Target): ServiceFiles {
  return {
    [FIREWALL]: {
      content: lines(
        "table inet openstack_ha",
        "delete table inet openstack_ha",
        "table inet openstack_ha {",
        "    chain own_address_only {",
        "        type filter hook prerouting priority raw; policy accept;",
        "        iif lo accept",
        "        fib daddr type local fib daddr . iif type != local drop",
        "    }",
        ...outsideNetworks(target).flatMap((network) => outsideChains(target, network)),
        ...lonePorts(target).flatMap(loneChains),
        ...peersChain(target),
        "}",
        `include "${MORE_RULES}/*.nft"`,
      ),
      validate: ["nft", "--check", "--file", "{}"],
    },
    "/etc/systemd/system/openstack-ha-firewall.service": { content: UNIT },
  };
}

/** The networks that only users are on. */
function outsideNetworks({ cloud: { layout }, host }: Target): NetworkName[] {
  return (["external", "api"] as const).filter(
    (name) =>
      layout[name] === name &&
      ![layout.replication, layout.migration].includes(name) &&
      host.nics[name] !== "",
  );
}

const NEW = "tcp flags & (syn | ack) == syn";

const set = (items: readonly (string | number)[]): string =>
  `{ ${[...new Set(items)].join(", ")} }`;

function chain(name: string, hook: string, rules: readonly string[]): string[] {
  const all = [`type filter hook ${hook} priority filter; policy accept;`, ...rules];
  return [`    chain ${name} {`, ...all.map((rule) => `        ${rule}`), "    }"];
}

function toPublicApis({ cloud, services }: Target): string[] {
  const direct = services.flatMap(({ ports }) => ports).filter((port) => port.public);
  return [`tcp dport ${set(publicPorts(cloud, services))}`, ...to(direct)].map(
    (ports) => `ip daddr ${cloud.vips.public} ${ports} accept`,
  );
}

/** New connections from such a network end at the public VIP's ports, and none goes on to another network. */
function outsideChains(target: Target, network: NetworkName): string[] {
  const { addresses, nics, ssh } = target.host;
  const logsInHere =
    ssh.address !== addresses.management ||
    target.cloud.inventory.bastion?.address === addresses[network];
  return [
    ...chain(`from_${network}`, "input", [
      `iifname != "${nics[network]}" accept`,
      ...toPublicApis(target),
      // This program may log in here, on 22 behind a forwarded port.
      ...(logsInHere ? [`tcp dport ${set([22, ssh.port])} accept`] : []),
      `${NEW} drop`,
      "udp dport 6081 drop",
    ]),
    ...chain(`forward_${network}`, "forward", [`iifname "${nics[network]}" drop`]),
  ];
}

function lonePorts({ host: { roles }, services }: Target): Port[] {
  return services
    .flatMap((each) => (runsOn({ roles }, each) ? each.ports : []))
    .filter(({ only }) => only);
}

/** An interface that leads to strangers, who reach one port. */
function loneChains(port: Port): string[] {
  const { answers, interface: nic } = port.only!;
  const [name, open] = [nic.replace(/\W/g, "_"), `${port.protocol} dport ${port.port}`];
  return [
    ...chain(`only_${name}`, "input", [
      `iifname != "${nic}" ${open} drop`,
      `iifname != "${nic}" accept`,
      `${open} accept`,
      ...(answers.length > 0
        ? [`tcp sport ${set(answers)} tcp flags & (syn | ack) != syn accept`]
        : []),
      "drop",
    ]),
    ...chain(`forward_${name}`, "forward", [`iifname "${nic}" drop`, `oifname "${nic}" drop`]),
  ];
}

/** A rule for each IP version among these senders. */
function from(ranges: readonly string[], rule: string): string[] {
  // The VIPs have only IPv4, and nft refuses a rule with both.
  return (rule.startsWith("ip ") ? ["ip"] : ["ip", "ip6"]).flatMap((family) => {
    const own = ranges.filter((range) => isVersion6(range) === (family === "ip6"));
    return own.length > 0 ? [`${family} saddr ${set(own)} ${rule}`] : [];
  });
}

/** What matches new connections to these ports. */
function to(ports: readonly Port[]): string[] {
  return (["tcp", "udp"] as const).flatMap((protocol) => {
    const own = ports
      .filter((each) => each.protocol === protocol)
      .sort((a, b) => a.port - b.port)
      .map(({ last, port }) => (last ? `${port}-${last}` : port));
    return own.length > 0
      ? [`${protocol} dport ${set(own)}${protocol === "tcp" ? ` ${NEW}` : ""}`]
      : [];
  });
}

/** Each port of the cloud is open to its peers, on whichever interface they arrive. Other ports are closed only to servers (VMs). */
function peersChain(target: Target): string[] {
  const { cloud, host, services } = target;
  const { operators, shareClients, trusted } = cloud.firewall;
  const { scrapers } = cloud.monitoring;
  const own = services.filter((each) => runsOn({ roles: host.roles }, each));
  const metrics = openPorts(
    cloud,
    own.flatMap((each) => metricsPorts(cloud, each)),
  );
  const ports: Port[] = [
    ...metrics,
    ...openPorts(
      cloud,
      own.flatMap((each) => each.ports).filter(({ only }) => !only),
    ),
    ...movedPorts(cloud, own),
    { ...tcp(host.ssh.port, "SSH", encrypted("SSH, a key")), peers: "operators", from: "all" },
  ];
  const openTo = (who: Port["peers"]): string[] =>
    to(ports.filter(({ peers = "hosts" }) => peers === who));
  const apis = own
    .flatMap(({ frontends = [] }) => frontends)
    .filter(({ endpoint }) => endpoint)
    .map((frontend) => portAt(cloud, "internal", frontend));
  const forOperators = [
    ...openTo("operators"),
    ...(apis.length > 0 ? [`ip daddr ${cloud.vips.internal} tcp dport ${set(apis)}`] : []),
  ];
  // A server on the host's own wire can use link-local addresses.
  const tenants = [
    ...tenantRanges(cloud),
    ...(cloud.providerNetworks.length > 0 ? ["fe80::/10"] : []),
  ];
  return chain("by_peer", "input", [
    "iif lo accept",
    ...(apis.length > 0 ? toPublicApis(target) : []),
    ...openTo("tunnel").flatMap((port) => [
      ...from(tunnelPeers(cloud), `${port} accept`),
      `${port} drop`,
    ]),
    ...(requiresTls(cloud) ? byRole(cloud, ports) : from(hostPeers(cloud), "accept")),
    ...to(own.find(({ name }) => name === "ceph")?.ports ?? []).flatMap((port) =>
      from(shareClients, `${port} accept`),
    ),
    // A wide range must not open ports for servers. One that names only servers does.
    ...from(named(trusted, tenants), "accept"),
    ...forOperators.flatMap((port) => from(named(operators, tenants), `${port} accept`)),
    ...to(metrics).flatMap((port) => from(named(scrapers, tenants), `${port} accept`)),
    ...from(tenants, `${NEW} drop`),
    ...to(metrics).flatMap((port) => from(scrapers, `${port} accept`)),
    ...from(trusted, "accept"),
    ...forOperators.flatMap((port) =>
      operators.length > 0 ? from(operators, `${port} accept`) : [`${port} accept`],
    ),
    ...to(ports).map((port) => `${port} drop`),
  ]);
}

/** The internal APIs at a single VIP. With two, they have the ports of their daemons, which are listed already. */
function movedPorts(cloud: Cloud, services: Target["services"]): Port[] {
  return services
    .flatMap(({ frontends = [] }) => frontends)
    .filter(
      (each) => each.vips.includes("internal") && portAt(cloud, "internal", each) !== each.port,
    )
    .map((each) => ({ ...tcp(portAt(cloud, "internal", each), each.name, PROXIED), from: "all" }));
}

const RARE_ROLES = ["volume", "witness"] as const;

/** Hosts reach the ports that their roles need. Other machines on their networks reach only those that are for all. */
function byRole(cloud: Cloud, ports: readonly Port[]): string[] {
  // Few clouds have these roles, and the others need no separate rules for them.
  const lacking: Role[] = RARE_ROLES.filter((role) => hostsWith(cloud, role).length === 0);
  const rolesOf = ({ from = ["controller"] }: Port): NonNullable<Port["from"]> =>
    from === "all" ? from : from.filter((role) => !lacking.includes(role));
  const numbers = ports
    .filter(({ protocol }) => protocol === "tcp")
    .map(({ last, port }) => (last ? `${port}-${last}` : port));
  const own = grouped(ports, (port) => String(rolesOf(port))).flatMap((same) => {
    const roles = rolesOf(same[0]!);
    const senders = roles === "all" ? hostPeers(cloud) : rolePeers(cloud, ...roles);
    return to(same).flatMap((port) => from(senders, `${port} accept`));
  });
  return [...own, ...from(hostPeers(cloud), `tcp dport != ${set(numbers)} accept`)];
}

/** What `peersChain` does with SSH from this address. */
export function mayLogIn(cloud: Target["cloud"], address: string): boolean {
  const { operators, trusted } = cloud.firewall;
  const isIn = (ranges: readonly string[]): boolean =>
    ranges.some((range) => contains(range, address));
  const [listed, tenants] = [[...operators, ...trusted], tenantRanges(cloud)];
  if (isIn(["127.0.0.0/8", ...hostPeers(cloud), ...named(listed, tenants)])) return true;
  return !isIn(tenants) && (operators.length === 0 || isIn(listed));
}

function named(ranges: readonly string[], tenants: readonly string[]): string[] {
  return ranges.filter((range) => tenants.some((each) => contains(each, range)));
}

function publicPorts({ tls }: Target["cloud"], services: Target["services"]): number[] {
  return services
    .flatMap(({ frontends = [] }) => frontends)
    .filter(({ vips }) => vips.includes("public"))
    .flatMap(({ port, tlsPort }) => (tls && tlsPort ? [port, tlsPort] : [port]))
    .sort((a, b) => a - b);
}

/** A table of its own: an operator's rules in /etc/nftables.conf stay, and a restart of nftables.service loads both. */
const UNIT = lines(
  "[Unit]",
  "Description=Keep strangers away from this host's addresses",
  "DefaultDependencies=no",
  "Wants=network-pre.target",
  "Before=network-pre.target shutdown.target",
  "After=nftables.service",
  // Debian's /etc/nftables.conf begins with `flush ruleset`.
  "PartOf=nftables.service",
  "ReloadPropagatedFrom=nftables.service",
  "Conflicts=shutdown.target",
  "",
  "[Service]",
  "Type=oneshot",
  "RemainAfterExit=yes",
  `ExecStart=/usr/sbin/nft --file ${FIREWALL}`,
  `ExecReload=/usr/sbin/nft --file ${FIREWALL}`,
  "",
  "[Install]",
  "WantedBy=sysinit.target nftables.service",
);
