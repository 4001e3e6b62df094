import { z } from "zod";
import { integer } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const corosync = z
  .strictObject({
    token: integer(500, 30000, 3000).describe(
      "Corosync declares a host lost after about 2.2 times these milliseconds. " +
        "Default 3000 (Red Hat's): a switch that fails over is silent for 1 to 2 s.",
    ),
  })
  .describe("Cluster membership: how soon a lost host is noticed.");

const pacemaker = z
  .strictObject({
    stonithAction: z
      .enum(["reboot", "off"])
      .describe(
        "What fencing does to a lost controller. After `off`, you start it yourself. Default reboot.",
      )
      .default("reboot"),
    monitorSeconds: integer(1, 60, 5).describe(
      "Seconds between two checks of HAProxy and of the virtual IPs. Default 5.",
    ),
    dcDeadtimeSeconds: integer(1, 600, 120).describe(
      "Seconds that a starting host waits for others before it acts for the cluster, and fences those that are missing. Default 120: servers take different times to boot.",
    ),
  })
  .describe("The cluster's resource manager.");

export const options = {
  blocks: { corosync: corosync.prefault({}), pacemaker: pacemaker.prefault({}) },
  secrets: {
    "corosync-authkey": {
      kind: "keyfile",
      meaning: "key that encrypts and authenticates Corosync's traffic",
      // Corosync takes 128 to 4096 bytes; 256 is what pcs writes.
      length: 256,
    },
    "pacemaker-bmc": {
      kind: "password",
      meaning: "the hosts' BMCs, for fencing",
      // IPMI 1.5 knows 16 bytes, and some controllers cut the rest off without a word.
      length: 16,
    },
  },
} satisfies ServiceOptions;
