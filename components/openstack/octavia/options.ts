import { z } from "zod";
import { flag, integer } from "../../config/primitives";
import { accountWithBus, type ServiceOptions } from "../../config/service-options";

const octavia = z
  .strictObject({
    amphora: flag(false).describe(
      "Whether users can also have load balancers that end TLS and read HTTP. Each runs in two servers (VMs), its amphorae. It needs the services octavia and barbican. Default false.",
    ),
    defaultProvider: z
      .enum(["ovn", "amphora"])
      .default("ovn")
      .describe("The provider of a new load balancer that names none. Default ovn."),
    vcpus: integer(1, 64, 1).describe(
      "Processors of an amphora. A change replaces all amphorae. Default 1.",
    ),
    memoryMiB: integer(1024, 65536, 1024).describe(
      "Memory of an amphora. A change replaces all amphorae. Default 1024.",
    ),
    imageVersion: integer(1, 1_000_000, 1).describe(
      "Raise it to build the amphorae's image again from Debian's newest packages, and to replace all amphorae. Default 1.",
    ),
  })
  .describe("Load balancers.");

/** As Octavia and Tempest list them. */
export const providersOf = (cloud: { readonly octavia: z.output<typeof octavia> }): string =>
  cloud.octavia.amphora ? "ovn:OVN,amphora:HAProxy in two servers" : "ovn:OVN";

export const options = {
  optional: "load balancers",
  blocks: { octavia: octavia.prefault({}) },
  secrets: {
    ...accountWithBus("octavia", "Octavia"),
    "amphora-ca-client": { kind: "certificate", meaning: "the CA that amphorae trust" },
    // Early, so that the amphorae that learn the next client CA also get their certificates from the next seed.
    "amphora-ca-server": { kind: "certificate", meaning: "the amphorae's own CA", early: true },
    "amphora-ca-server-key": {
      kind: "tls",
      meaning: "its key, which Octavia signs with",
      formOf: "amphora-ca-server",
      early: true,
    },
    "amphora-client": {
      kind: "certificate",
      meaning: "the certificate that Octavia shows to amphorae",
      signedBy: "amphora-ca-client",
    },
    "amphora-heartbeat": { kind: "password", meaning: "key that amphorae sign heartbeats with" },
    "amphora-passphrase": {
      kind: "password",
      meaning: "key that Octavia encrypts certificates with while it works on them",
    },
  },
  // The health manager has a process for statistics beside each one for heartbeats.
  connections: ({ api, daemon }, settings: { octavia: z.output<typeof octavia> }) =>
    api + (settings.octavia.amphora ? 5 : 2) * daemon,
} satisfies ServiceOptions;
