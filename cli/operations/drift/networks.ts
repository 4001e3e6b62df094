import { onHost } from "../../../components/access/ssh";
import type { Cloud } from "../../../components/config";
import { networkDifferences, READ_NETWORK } from "../host-network";
import { type Finding, type HostScan, timed } from "./scan";

/** Adds the network files of the hosts that have them from the stack file. No step writes those, so no repair does. */
export function withNetworks(cloud: Cloud, scans: readonly HostScan[]): Promise<HostScan[]> {
  return Promise.all(
    scans.map(async (scan) => {
      const host = cloud.hosts.find(({ name }) => name === scan.host);
      if (cloud.backend !== "inventory" || !host || scan.error !== undefined) return scan;
      const { error, findings } = await timed(host.name, 0, async () => {
        const read = await onHost(cloud.stack, host, READ_NETWORK, { limitSeconds: 60 });
        const differences = [...(networkDifferences(cloud, host, read) ?? [])];
        return {
          findings: differences.map(([what, found]): Finding => ({
            host: host.name,
            step: `network-${host.name}`,
            kind: "network",
            what,
            found,
          })),
        };
      });
      return { ...scan, findings: [...scan.findings, ...findings], ...(error && { error }) };
    }),
  );
}
