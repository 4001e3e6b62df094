import { z } from "zod";
import { flag, groupName, integer, label, properties, text } from "../../config/primitives";
import type { ServiceOptions } from "../../config/service-options";

const cpus = text(
  /^\d{1,4}(?:-\d{1,4})?(?:,\d{1,4}(?:-\d{1,4})?)*$/,
  "is not a list of processors",
  "write numbers and ranges as `lscpu` shows them, such as 4-31,36-63",
  (value) => value.replace(/\s*([,-])\s*/g, "$1"),
);

const pciDevice = z.strictObject({
  alias: label("alias").meta({
    description: "The name by which a flavor asks for it.",
    examples: ["a100"],
  }),
  id: text(
    /^[0-9a-f]{4}:[0-9a-f]{4}$/,
    "is not the id of a PCI device",
    'write vendor and product as `lspci -nn` shows them, such as "10de:20b5"',
    (value) => value.toLowerCase().replace(/0x|[[\]]/g, ""),
  ).meta({ description: "Vendor and product, from `lspci -nn`.", examples: ["10de:20b5"] }),
  type: z
    .enum(["pci", "pf", "vf"])
    .describe(
      "`pf` for a whole device that supports SR-IOV, `vf` for its virtual functions. The precheck tells you. Default pci.",
    )
    .default("pci"),
  addresses: z
    .array(
      text(
        /^[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]$/,
        "is not a PCI address",
        'write it as `lspci` shows it, such as "3b:00.0"',
        (value) => value.toLowerCase().replace(/^(?=\w\w:\w\w\.)/, "0000:"),
      ),
    )
    .describe("Only the devices at these addresses. Without any, all with this id.")
    .default([]),
});

const group = z.strictObject({
  name: groupName.meta({ description: "Also that of its host aggregate.", examples: ["gpu"] }),
  exclusive: flag(false).describe(
    "Whether its hosts get only servers that ask for the group. Default false.",
  ),
  properties: properties.describe("Properties of its host aggregate. Default none.").default({}),
  disks: z
    .enum(["ceph", "local"])
    .describe("Where its servers have their own disks. Default: nova.disks.")
    .optional(),
  cpuModel: label("CPU model")
    .meta({
      description: "The processor that servers see. Default: that of the host.",
      examples: ["Cascadelake-Server-noTSX"],
    })
    .optional(),
  dedicatedCpus: cpus
    .meta({
      description: "Processors for servers with pinned CPUs. Default none.",
      examples: ["8-31"],
    })
    .optional(),
  sharedCpus: cpus
    .meta({
      description: "Processors for other servers. Default: all, or none with dedicatedCpus.",
      examples: ["2-7"],
    })
    .optional(),
  hugePages: z
    .strictObject({
      sizeMiB: integer(2, 1024, 1024)
        .refine((size) => size === 2 || size === 1024, {
          error: "there are no huge pages of this size; use 2 or 1024",
        })
        .describe("MiB of a page: 2 or 1024. Default 1024."),
      count: integer(1, 10_000_000).describe("Pages on each host."),
    })
    .describe("Huge pages that the hosts' kernels reserve when they boot.")
    .optional(),
  pciDevices: z
    .array(pciDevice)
    .describe("Devices that servers can get, such as GPUs. Default none.")
    .default([]),
});

export const options = {
  blocks: {
    computeGroups: z
      .array(group)
      .describe("Kinds of compute hosts. A host names its own in `groups`.")
      .default([]),
  },
  secrets: {
    "nova-compute": { kind: "password", meaning: "the compute hosts' account in Keystone" },
    "ssh-nova": {
      kind: "ssh",
      meaning: "key that compute hosts reach each other with when a guest moves",
    },
  },
} satisfies ServiceOptions;
