import { z } from "zod";
import { integer } from "../../config/primitives";
import { accountWithBus, type ServiceOptions } from "../../config/service-options";

const USUAL_PROCESSES = 5;

const nova = z
  .strictObject({
    virtType: z
      .enum(["kvm", "qemu"])
      .describe(
        "How servers run: kvm in hardware, qemu in software. Default: kvm, or qemu on a hypervisor without KVM.",
      )
      .optional(),
    minApiProcesses: integer(1, 64, USUAL_PROCESSES).describe(
      "Processes of the compute API on each controller, if workers.apiProcesses is less. Each serves one request at a time, and attaching a volume can take minutes. Default 5.",
    ),
    cpuAllocationRatio: z
      .number()
      .min(1)
      .max(64)
      .describe("Virtual processors for each physical one. Default 4 (Nova's own).")
      .default(4),
    reservedHostCpus: integer(0, 1024)
      .describe(
        "Processors of a compute host that Nova gives to no server. Default: on bare metal what its other roles need, elsewhere 0.",
      )
      .optional(),
    disks: z
      .enum(["ceph", "local"])
      .describe(
        "Where servers that boot from an image have their disks. A local disk is lost with its host. Default ceph, if the cloud has it.",
      )
      .optional(),
    reservedHostMemoryMiB: integer(0, 1048576)
      .describe(
        "MiB of a compute host's memory that Nova gives to no server: 4096 for the host and 512 for each server. What the host's other roles need comes on top. Default 4096, or a quarter of a virtual machine's memory if that is less.",
      )
      .optional(),
  })
  .describe("Compute.");

export const options = {
  blocks: { nova: nova.prefault({}) },
  secrets: accountWithBus("nova", "Nova"),
  // Two APIs use Nova's own database and two cells. Conductor and scheduler use two databases, the console proxy one.
  connections: ({ api, daemon }, settings: { nova: z.output<typeof nova> }) =>
    3 * (2 * api + Math.max(0, settings.nova.minApiProcesses - USUAL_PROCESSES)) + 5 * daemon,
} satisfies ServiceOptions;
