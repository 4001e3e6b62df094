import { z } from "zod";
import { address, flag, groupName, integer, properties, text } from "./primitives";

/** The option `content`. */

const anyName = (what: string): z.ZodString =>
  // Two colons separate the parts of Pulumi's names.
  text(
    /^(?!.*::)[^\p{C}]+$/u,
    `is not a valid ${what}`,
    "write it on one line, without ::",
    (name) => name.trim(),
  ).max(255);

const flavor = z.strictObject({
  name: anyName("flavor name").meta({ description: "Unique.", examples: ["m1.small"] }),
  vcpus: integer(1, 256).describe("Virtual processors."),
  ramMiB: integer(32, 16777216).describe("MiB of memory."),
  diskGiB: integer(0, 65536).describe("GiB of the root disk."),
  group: groupName.describe("Its servers run only on hosts of this compute group.").optional(),
  extraSpecs: properties
    .meta({ description: "Nova's extra specs.", examples: [{ "hw:cpu_policy": "dedicated" }] })
    .optional(),
});

const image = z.strictObject({
  name: anyName("image name").meta({ description: "Unique.", examples: ["Ubuntu 24.04"] }),
  source: text(
    /^(?:https?:\/{2}[^\s/@]+\/\S*|(?!\w+:)[^\p{C}]+)$/u,
    "is neither a file nor a URL",
    "write a path from the project's folder, or a URL of http or https without a password",
  ).meta({
    description: "A raw, qcow2 or ISO file: its path from the project's folder, or its URL.",
    examples: ["images/noble.img"],
  }),
  checksum: text(
    /^(?:[0-9a-f]{64}){1,2}$/,
    "is not a checksum",
    "copy what sha256sum or sha512sum prints for the file",
    (sum) =>
      sum
        .trim()
        .toLowerCase()
        .replace(/^sha-?(?:256|512)[:=]\s*/, "")
        .replace(/\s.*/, ""),
  ).meta({
    description: "SHA-256 or SHA-512 of the file. A new one replaces the image.",
    examples: ["5e".repeat(32)],
  }),
  minDiskGiB: integer(0, 65536, 0).describe("GiB of the smallest root disk. Default 0: any."),
  minRamMiB: integer(0, 16777216, 0).describe("MiB of the least memory. Default 0: any."),
  properties: properties
    .meta({
      description: "Glance's properties. `launch` logs in as image_original_user.",
      examples: [{ image_original_user: "ubuntu" }],
    })
    .optional(),
});

export const content = z
  .strictObject({
    enabled: flag(true).describe("Whether to create this content. Default true."),
    testImage: flag(true).describe("Whether to build a tiny test image. Default true."),
    debianImage: flag(false).describe(
      "Whether to build the image debian-13, which has cloud-init and a root disk. That needs root on Debian. Default false.",
    ),
    images: z.array(image).describe("Further public images. Default none.").default([]),
    presets: z
      .array(z.enum(["scs"]))
      .describe(
        "`scs` adds the flavors and image properties of the standard SCS-compatible IaaS. Default none.",
      )
      .default([]),
    flavors: z
      .array(flavor)
      .describe("Flavors. Default: m1.nano, m1.micro, m1.small.")
      .default([
        { name: "m1.nano", vcpus: 1, ramMiB: 192, diskGiB: 1 },
        { name: "m1.micro", vcpus: 1, ramMiB: 256, diskGiB: 1 },
        { name: "m1.small", vcpus: 1, ramMiB: 2048, diskGiB: 20 },
      ]),
    floatingPool: z
      .strictObject({
        start: address.describe(
          "First floating address. Default: the middle of the external network.",
        ),
        end: address.describe("Last floating address. Default: the last but one of the network."),
      })
      .describe("Floating addresses of servers (VMs).")
      .optional(),
    quotas: z
      .strictObject({
        instances: integer(0, 100000, 20).describe("Servers (VMs). Default 20."),
        cores: integer(0, 1000000, 40).describe("Virtual processors. Default 40."),
        ramMiB: integer(0, 1000000000, 51200).describe(
          "MiB of memory. Default 51200 (Nova's own).",
        ),
        volumes: integer(0, 100000, 20).describe("Volumes. Default 20."),
        gigabytes: integer(0, 10000000, 200).describe("GiB of volumes. Default 200."),
        floatingips: integer(0, 100000, 20).describe("Floating addresses. Default 20."),
      })
      .describe("What the project demo may use.")
      .prefault({}),
  })
  .describe("Image, flavors, networks and quotas that the deployment creates.");
