import type { Cloud } from "../../config";
import { once } from "../../config/once";
import type { Check } from "../../core/document";
import { lines } from "../../core/render";
import { type Service, tcp } from "../../core/service";
import { firewallFiles } from "../firewall";

/** The kernel runs with the planned settings and the host is up. */
const check: Check = () => ({ verify: "base/verify.sh" });

/** Names, kernel settings and firewall of every host. */
export const base: Service = {
  name: "base",
  layer: "hosts",
  roles: ["controller", "compute", "network", "storage"],
  mode: "per host",
  manager: "systemd",
  why: "names, kernel settings and tools that every host needs",
  whenItDies: "nothing runs that could die",
  health: "no failed unit, and a firewall, free disk space and a clock that is set",
  memoryMiB: 280,
  packages: ["ca-certificates", "curl", "jq", "nftables", "procps", "python3", "rsync", "socat"],
  ports: [tcp(22, "SSH, from the deployer")],
  impacts: [],
  check,
  stages: {
    configure: {
      content: (target) => ({
        files: {
          ...firewallFiles(target),
          "/etc/hosts": { content: etcHosts(target.cloud) },
          "/etc/hostname": { content: `${target.host.name}\n` },
          "/etc/sysctl.d/90-openstack-ha.conf": {
            // A lab's hosts have the machine's kernel.
            content: lines(...SYSCTL, ...(target.cloud.backend === "lab" ? [] : [REBOOT])),
          },
        },
        ...check(target.cloud, target.host),
        script: "base/configure.sh",
      }),
    },
  },
};

const etcHosts = once((cloud: Cloud) =>
  lines(
    "127.0.0.1 localhost",
    "::1 localhost ip6-localhost ip6-loopback",
    "",
    `${cloud.vips.internal} internal.${cloud.stack}`,
    `${cloud.vips.public} public.${cloud.stack}`,
    // The first name is the canonical one, which libvirt reports to Nova.
    ...cloud.hosts.map(({ addresses, name, fullName = "" }) =>
      `${addresses.management} ${name} ${fullName}`.trim(),
    ),
  ),
);

/** After a crash of the kernel, which would wait for a person. */
const REBOOT = "kernel.panic = 10";

/**
 * Dead connections are dropped in seconds: the defaults keep one to a host that lost power for up to 15 minutes
 * (retransmission) or two hours (idle), and a client that waits on it hangs as long.
 */
const SYSCTL = [
  // An interface answers ARP only for its own addresses: packets then arrive where the firewall expects them.
  "net.ipv4.conf.all.arp_ignore = 1",
  // HAProxy listens on the VIPs on every controller, also where the VIP is not.
  "net.ipv4.ip_nonlocal_bind = 1",
  // An idle connection is probed after 5 s, each second, and given up after 5 silent probes (as osp-ha-deploy has it).
  "net.ipv4.tcp_keepalive_intvl = 1",
  "net.ipv4.tcp_keepalive_probes = 5",
  "net.ipv4.tcp_keepalive_time = 5",
  // Unanswered data is repeated for about 6 s (0.2 s doubled five times), not for 15 minutes.
  "net.ipv4.tcp_retries2 = 4",
  // A connection attempt gives up after 7 s.
  "net.ipv4.tcp_syn_retries = 2",
];
