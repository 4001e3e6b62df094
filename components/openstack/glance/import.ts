import { isIPv4 } from "node:net";
import { type Cloud, hostsWith } from "../../config";
import { contains } from "../../config/spans";
import { scriptFile } from "../../core/document";
import { BARBICAN_PORT } from "../barbican/barbican";
import { lines } from "../../util/render";
import type { ServiceFiles } from "../../core/service";
import { MORE_RULES } from "../../hosts/firewall";
import { internalPort, MEMCACHED_PORT, proxyPort, tunnelPort } from "../../core/ports";
import { offersTls } from "../../core/tls-stages";
import { KEYSTONE_PORT } from "../oslo";

/** Image import works on users' files and URLs. It must neither fill a controller's disk nor fetch from the site's own networks. */

export const STAGING = "/var/lib/glance/staging";
const MOUNT = "/usr/local/lib/openstack-ha/glance-staging";
const RULES = `${MORE_RULES}/glance.nft`;
const DROP_IN = "/etc/systemd/system/glance-api.service.d/import.conf";

export const IMPORT_PATHS: readonly string[] = [MOUNT, RULES];

const PRIVATE = [
  "10.0.0.0/8",
  "100.64.0.0/10",
  "169.254.0.0/16",
  "172.16.0.0/12",
  "192.168.0.0/16",
];

export function importFiles(cloud: Cloud, port: number): ServiceFiles {
  return {
    [MOUNT]: { content: scriptFile("lib/bounded.sh"), mode: "0755" },
    [RULES]: { content: rules(cloud, port), validate: ["nft", "--check", "--file", "{}"] },
    [DROP_IN]: {
      content: lines(
        "[Service]",
        `ExecStartPre=+/usr/sbin/nft --file ${RULES}`,
        // In a unit of its own. Even with "+", Glance's sandbox refuses loop devices, and hides a mount from the next command.
        `ExecStartPre=+/usr/bin/systemd-run --collect --service-type=oneshot --unit=glance-staging ${MOUNT} ${STAGING} ${cloud.glance.stagingGiB} glance`,
      ),
    },
  };
}

/** Glance's own filter looks at a URL's text. A name or a redirect can lead anywhere. */
function rules(cloud: Cloud, port: number): string {
  const { ceph, hosts, networks, vips } = cloud;
  const own = [
    port,
    MEMCACHED_PORT,
    ...(offersTls(cloud)
      ? [proxyPort(port), ...hostsWith(cloud, "controller").map((_, i) => tunnelPort(i))]
      : []),
  ];
  const monitors = ceph.external?.monitors.flatMap((each) => /:(\d+)$/.exec(each)?.[1] ?? []) ?? [];
  const ofCeph = [...new Set(["3300", "6789", "6800-7568", ...monitors])];
  const bmcs = hosts.flatMap(({ bmc }) => (bmc && isIPv4(bmc.address) ? bmc.address : []));
  const ranges = [...PRIVATE, ...Object.values(networks).map(({ cidr }) => cidr)];
  // Otherwise each new host would restart Glance.
  const inside = new Set([
    ...ranges,
    ...bmcs.filter((address) => !ranges.some((range) => contains(range, address))),
  ]);
  return lines(
    "table inet openstack_ha_glance",
    "delete table inet openstack_ha_glance",
    "table inet openstack_ha_glance {",
    "    chain connects {",
    "        tcp dport 53 accept",
    `        ip daddr ${vips.internal} tcp dport { 3306, ${internalPort(cloud, KEYSTONE_PORT)}, ${internalPort(cloud, BARBICAN_PORT)} } accept`,
    `        ip daddr { 127.0.0.1, ${networks.management.cidr} } tcp dport { ${own.join(", ")} } accept`,
    ...(ceph.enabled
      ? [
          `        ${ceph.external ? "" : `ip daddr ${networks.storage.cidr} `}tcp dport { ${ofCeph.join(", ")} } accept`,
        ]
      : []),
    // eventlet connects to itself, at a port that the kernel chooses.
    "        ip daddr 127.0.0.1 tcp dport >= 32768 accept",
    "        fib daddr type local reject",
    `        ip daddr { ${[...inside].join(", ")} } reject`,
    "        ip6 daddr != 2000::/3 reject",
    "    }",
    "    chain output {",
    "        type filter hook output priority filter; policy accept;",
    '        tcp flags & (syn | ack) == syn meta skuid "glance" jump connects',
    "    }",
    "}",
  );
}
