import { z } from "zod";
import { withPrefix } from "./network";
import {
  address,
  aptSource,
  bondPorts,
  integer,
  interfaceName,
  macAddress,
  stableDisk,
  text,
} from "./primitives";

/** The options that `./cloud host install` and `host network` read. `up` ignores them. */

export const routes = z
  .array(
    z.strictObject({
      to: z
        .string()
        .overwrite(withPrefix)
        .meta({ description: "The other network.", examples: ["10.30.0.0/16"] }),
      via: address.describe("The router, on this network. Default: its gateway.").optional(),
    }),
  )
  .describe("Other networks that hosts reach through this one. For backend inventory.");

const common = z.strictObject({
  bond: bondPorts
    .meta({ description: "It is a bond of these ports.", examples: [["eno1", "eno2"]] })
    .optional(),
  mode: z
    .enum(["lacp", "active-backup"])
    .describe("Of a bond. Default lacp, at the fast rate.")
    .optional(),
  bridge: interfaceName.describe("It is a Linux bridge with this interface.").optional(),
  parent: interfaceName.describe("It is a VLAN of this interface.").optional(),
  vlan: integer(1, 4094).describe("The VLAN id, with `parent`.").optional(),
});

const own = common.extend({
  mac: macAddress
    .meta({
      description:
        "The port with this MAC address gets this name. A bond or bridge takes the address.",
      examples: ["52:54:00:12:34:56"],
    })
    .optional(),
});

export const commonInterfaces = z.record(z.string(), common).meta({
  description:
    "What the interfaces in `nics` and `physicalNetworks` are made of, by name. A port needs no entry, nor does a VLAN with a name such as bond0.110.",
  examples: [{ bond0: { bond: ["eno1", "eno2"] } }],
});

export const hostInterfaces = z.record(z.string(), own).meta({
  description:
    "Adds to inventory.interfaces, and names ports by their MAC addresses. For backend inventory.",
  examples: [{ port1: { mac: "52:54:00:12:34:56" } }],
});

const kernelOptions = z.array(
  text(
    /^[\w.-]+(?:=[\w.,:/+@=-]+)?$/,
    "is not an option of the kernel",
    "list each by itself, without quotes or spaces, such as intel_iommu=on",
  ),
);

export const commonInstall = z
  .strictObject({
    aptSources: z
      .array(aptSource)
      .min(1)
      .meta({
        description:
          "Package sources of new hosts. Default: the Debian mirror of the machine that installs them.",
        examples: [["deb http://mirror.example.org/debian trixie main non-free-firmware"]],
      })
      .optional(),
    console: z
      .enum(["ttyS0", "ttyS1", "ttyS2"])
      .describe("The serial port that the BMCs show, at 115200 baud. Default ttyS0.")
      .optional(),
    kernelOptions: kernelOptions
      .meta({ description: "For all hosts. Default none.", examples: [["iommu=pt"]] })
      .optional(),
  })
  .describe("What `./cloud host install` gives all hosts.");

export const hostInstall = z
  .strictObject({
    serial: text(
      /^[\x21-\x7e](?:[\x20-\x7e]*[\x21-\x7e])?$/,
      "is not a serial number",
      "write it as the BMC shows it",
    ).meta({
      description: "The server's serial number, service tag or UUID. No other server is touched.",
      examples: ["CZ20130A1B"],
    }),
    disks: z
      .array(stableDisk)
      .max(2)
      .meta({
        description: "The disk for Debian, or two for a mirror. The installer erases them.",
        examples: [["/dev/disk/by-id/wwn-0x55cd2e415123a001"]],
      })
      .default([]),
    kernelOptions: kernelOptions
      .meta({
        description: "Besides those of inventory.install.",
        examples: [["hugepagesz=1G", "hugepages=64"]],
      })
      .optional(),
  })
  .describe(
    "Lets `./cloud host install` install the host. It then needs no `ssh.hostKey`. For backend inventory.",
  );

export type InterfaceConfig = Readonly<
  Omit<z.infer<typeof own>, "bond"> & { bond?: readonly string[] | undefined }
>;
export type Interfaces = Readonly<Record<string, InterfaceConfig>>;

/** A host's own settings go before the common ones. One that says what the interface is replaces the common kind. */
export function mergedInterfaces(ofAll: Interfaces = {}, ofHost: Interfaces = {}): Interfaces {
  const merged = Object.entries(ofHost).map(([name, entry]) => {
    const hasKind = entry.bond ?? entry.bridge ?? entry.parent;
    return [name, hasKind ? entry : { ...ofAll[name], ...entry }] as const;
  });
  return { ...ofAll, ...Object.fromEntries(merged) };
}
