import { lines } from "../core/render";
import type { ServiceFiles, Target } from "../core/service";

const FIREWALL = "/etc/openstack-ha/firewall.nft";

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
        ...(target.host.nics.external ? externalChain(target) : []),
        "}",
      ),
      validate: ["nft", "--check", "--file", "{}"],
    },
    "/etc/systemd/system/openstack-ha-firewall.service": { content: UNIT },
  };
}

/** New connections from the external network end at the public VIP's ports, and none goes on to another network. */
function externalChain({ cloud, host, services }: Target): string[] {
  const { addresses, nics, ssh } = host;
  return [
    "    chain from_external {",
    "        type filter hook input priority filter; policy accept;",
    `        iifname != "${nics.external}" accept`,
    `        ip daddr ${cloud.vips.public} tcp dport { ${publicPorts(cloud, services).join(", ")} } accept`,
    // This program may log in here, on 22 behind a forwarded port.
    ...(ssh.address === addresses.management &&
    cloud.inventory.bastion?.address !== addresses.external
      ? []
      : [`        tcp dport { ${[...new Set([22, ssh.port])].join(", ")} } accept`]),
    "        tcp flags & (syn | ack) == syn drop",
    "        udp dport 6081 drop",
    "    }",
    "    chain forward_external {",
    "        type filter hook forward priority filter; policy accept;",
    `        iifname "${nics.external}" drop`,
    "    }",
  ];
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
