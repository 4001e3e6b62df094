import { z } from "zod";
import { integer, text } from "../../config/primitives";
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
    systemdSeconds: integer(5, 600, 100).describe(
      "Seconds that systemd has to start, stop or check HAProxy. Default 100 (Pacemaker's advice).",
    ),
    dcDeadtimeSeconds: integer(1, 600, 120).describe(
      "Seconds that a starting host waits for others before it acts for the cluster, and fences those that are missing. Default 120: servers take different times to boot.",
    ),
  })
  .describe("The cluster's resource manager.");

const fencing = z
  .strictObject({
    method: z
      .enum(["power", "sbd"])
      .describe(
        "How a lost controller is fenced. `power`: by its BMC or hypervisor. `sbd`: by its own watchdog, without a BMC. Default power.",
      )
      .default("power"),
    answerSeconds: integer(1, 45, 20).describe(
      "Seconds that a BMC or hypervisor has to answer. Default 20, as in the fence agents.",
    ),
    powerSeconds: integer(5, 600, 60).describe(
      "Seconds that a host may take to switch off, or on. Default 60.",
    ),
    powerWaitSeconds: integer(0, 60, 2).describe(
      "Seconds between an IPMI power command and the next request. Default 2, as in fence_ipmilan.",
    ),
    silenceSeconds: integer(1, 600, 20).describe(
      "If its BMC or hypervisor fails, a controller counts as off when neither answers a ping for so many seconds. Default 20.",
    ),
    watchdogDevice: text(
      /^\/dev\/watchdog\d*$/,
      "is not a watchdog device",
      "write one such as /dev/watchdog1",
    )
      .meta({
        description: "For sbd: the controllers' watchdog. Default /dev/watchdog.",
        examples: ["/dev/watchdog1"],
      })
      .default("/dev/watchdog"),
    watchdogSeconds: integer(10, 600)
      .describe(
        "For sbd: seconds until the watchdog resets a controller that hangs or has no quorum. The others wait twice as long, and 15 s more. Default 15, or more with a long corosync.token.",
      )
      .optional(),
  })
  .describe(
    "How the cloud makes sure that a lost host is off. A change of SBD restarts the cluster on one controller at a time.",
  );

export const options = {
  blocks: {
    corosync: corosync.prefault({}),
    pacemaker: pacemaker.prefault({}),
    fencing: fencing.prefault({}),
  },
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
